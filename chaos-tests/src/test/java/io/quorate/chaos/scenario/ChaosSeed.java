package io.quorate.chaos.scenario;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Derives the seed from the Git commit, so that each commit has one verdict. {@code -Dchaos.seed=} overrides it. */
final class ChaosSeed {
    private static final int DIGITS = 12;
    private static final int HEXADECIMAL = 16;

    private ChaosSeed() {}

    static long get() {
        Long given = Long.getLong("chaos.seed");
        return given == null ? fromCommit() : given;
    }

    private static long fromCommit() {
        try {
            Process git = new ProcessBuilder("git", "rev-parse", "HEAD").start();
            String commit = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            return Long.parseLong(commit.substring(0, DIGITS), HEXADECIMAL);
        } catch (IOException | StringIndexOutOfBoundsException e) {
            throw new IllegalStateException("could not derive the seed from a Git commit: set -Dchaos.seed=NUMBER", e);
        }
    }
}
