package io.quorate.agent.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Chooses the seeds for a test. They are derived from the commit under test, so they differ between commits and are
 * reproducible for each commit.
 */
final class Seeds {
    private static final String PROPERTY = "simulation.seed";

    /**
     * The size of one commit's range of seeds. Two commits share a range if their hashes start with the same digits.
     */
    private static final long SEEDS_PER_COMMIT = 100_000;

    private static final int DIGITS = 8;

    private Seeds() {}

    /**
     * Returns the first seed. It is taken from {@code -Dsimulation.seed=S}, where S is a number or {@code random}, or
     * else derived from the commit.
     *
     * @param offset the position of the test's seeds within the commit's range
     */
    static long first(long offset) {
        String requested = System.getProperty(PROPERTY, "");
        if (requested.isEmpty()) {
            String commit = commit();
            return commit.length() < DIGITS
                    ? offset
                    : SEEDS_PER_COMMIT * (1 + Long.parseLong(commit.substring(0, DIGITS), 16)) + offset;
        }
        if ("random".equals(requested.toLowerCase(Locale.ROOT))) {
            return ThreadLocalRandom.current().nextLong(Long.MAX_VALUE / 2);
        }
        try {
            return Long.parseLong(requested);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "invalid value \"" + requested + "\" for " + PROPERTY + ": expected a number or \"random\"", e);
        }
    }

    /** Returns the full hash of the checked-out commit, or an empty string outside a Git checkout. */
    static String commit() {
        try {
            Process git = new ProcessBuilder("git", "rev-parse", "HEAD")
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            String answer = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            return git.waitFor() == 0 ? answer : "";
        } catch (IOException noGit) {
            return "";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UncheckedIOException(new IOException("interrupted", e));
        }
    }
}
