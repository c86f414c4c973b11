package io.quorate.agent.postgres;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The result of the check that precedes an upgrade, a restore or the return to retained data on one node.
 *
 * @param obstacles reasons to refuse, each with its remedy
 * @param returnsTo the data that the primary returns to; empty for other operations
 */
public record Findings(List<String> obstacles, List<Warning> warnings, Optional<Retained> returnsTo) {
    public static final Findings NONE = of(List.of());

    public Findings {
        obstacles = List.copyOf(obstacles);
        warnings = List.copyOf(warnings);
    }

    public static Findings of(List<String> obstacles) {
        return new Findings(obstacles, List.of(), Optional.empty());
    }

    /**
     * Something that will not work as before, with its remedy.
     *
     * @param isSevere changes are lost, or queries return wrong results, unless the operator applies the remedy
     */
    public record Warning(String text, boolean isSevere) {}

    /**
     * A retained data directory.
     *
     * @param system its system identifier, unsigned
     * @param version its major version of PostgreSQL
     * @param presentVersion that of the data that it would replace
     * @param stoppedAt the time of its last checkpoint
     */
    public record Retained(Path path, long system, int version, int presentVersion, Instant stoppedAt) {}
}
