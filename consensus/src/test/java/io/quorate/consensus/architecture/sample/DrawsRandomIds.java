package io.quorate.consensus.architecture.sample;

import java.util.UUID;

/** Calls a random method of a class that is otherwise a value type. */
final class DrawsRandomIds {
    String draw() {
        return UUID.randomUUID().toString();
    }
}
