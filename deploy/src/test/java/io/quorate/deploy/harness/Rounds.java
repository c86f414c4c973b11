package io.quorate.deploy.harness;

import java.time.Duration;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsProvider;
import org.junit.jupiter.params.support.ParameterDeclarations;

/**
 * Provides the round numbers for a test that must be repeated to be meaningful. There is one round by default, or
 * {@code -Dendurance.rounds} rounds, minus those recorded in {@link FinishedRounds}. The round number seeds the random
 * choices, so that a round can be reproduced.
 */
public final class Rounds implements ArgumentsProvider {
    private static final String SETTING = "endurance.rounds";

    @Override
    public Stream<Arguments> provideArguments(ParameterDeclarations parameters, ExtensionContext context) {
        FinishedRounds finished = FinishedRounds.ofThisBuild();
        return IntStream.rangeClosed(1, Integer.getInteger(SETTING, 1))
                .filter(round -> !finished.contains(context.getRequiredTestMethod(), round))
                .mapToObj(Arguments::of);
    }

    /** Returns a random number generator that is seeded with the round number. */
    public static Random randomFor(int round) {
        Random random = new Random(round);
        // Skip the first value, because adjacent seeds produce similar first values.
        random.nextInt();
        return random;
    }

    public static Duration randomDuration(Random random, Duration from, Duration to) {
        return from.plusMillis(random.nextInt((int) to.minus(from).toMillis()));
    }
}
