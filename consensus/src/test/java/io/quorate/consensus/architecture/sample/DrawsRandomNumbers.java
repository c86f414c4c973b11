package io.quorate.consensus.architecture.sample;

import java.util.Random;

/** Uses a random number generator. */
final class DrawsRandomNumbers {
    int draw() {
        return new Random(1).nextInt();
    }
}
