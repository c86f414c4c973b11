package io.quorate.agent.core.server;

import java.nio.file.Path;
import java.util.Optional;

/**
 * Defines where PostgreSQL's standard error goes, and whether the agent rotates that file.
 *
 * @param file the configured file; empty for the journal or for the agent's own file in the state directory
 * @param maxSize the size in bytes above which the agent rotates the file; empty if the operator has set none
 */
public record ServerLogConfig(Optional<Path> file, boolean usesJournal, Optional<Long> maxSize) {
    /** The value of {@code postgres.log} that selects the systemd journal. */
    public static final String JOURNAL = "journal";

    public static final ServerLogConfig DEFAULT = of(Optional.empty(), Optional.empty());

    private static final long DEFAULT_MAX_SIZE = 16L << 20;

    /** Creates the configuration from the values of {@code postgres.log} and {@code postgres.log_max_size}. */
    public static ServerLogConfig of(Optional<String> destination, Optional<Long> maxSize) {
        return new ServerLogConfig(
                destination.filter(text -> !text.equals(JOURNAL)).map(Path::of),
                destination.filter(JOURNAL::equals).isPresent(),
                maxSize);
    }

    /** Returns the size limit of the agent's own file, which always has one because no other program rotates it. */
    public long maxSizeOfOwnFile() {
        return maxSize.orElse(DEFAULT_MAX_SIZE);
    }
}
