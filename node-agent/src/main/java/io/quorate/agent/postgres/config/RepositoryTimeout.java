package io.quorate.agent.postgres.config;

import io.quorate.common.Durations;
import io.quorate.common.Quantities;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads how long a program that accesses the backup repository or the WAL archive may make no progress. */
public final class RepositoryTimeout {
    /** The name is outside the prefix {@code backup.}, because released agents stop taking backups when they find an unknown name there. */
    public static final String PARAMETER = "repository.timeout";

    /** The end of the message {@link #exceeded}, which a command that runs without a cluster replaces. */
    public static final String HOW_TO_RAISE = PARAMETER + " with 'clusterctl settings set'";

    private static final Duration DEFAULT = Duration.ofMinutes(10);
    private static final Duration MIN = Duration.ofSeconds(1);
    private static final Duration MAX = Duration.ofHours(24);
    private static final int REQUESTS_PER_LIMIT = 20;

    private RepositoryTimeout() {}

    /** Returns the limit. An invalid value, which only an earlier version can have recorded, does not stop backups. */
    public static Duration of(Map<String, String> parameters) {
        return Optional.ofNullable(parameters.get(PARAMETER))
                .flatMap(RepositoryTimeout::parse)
                .orElse(DEFAULT);
    }

    /** Returns the limit that is currently in effect. */
    public static Duration of(ServerContext context) {
        return context.cluster()
                .get()
                .map(state -> of(state.postgresSettings().settings().parameters()))
                .orElse(DEFAULT);
    }

    /** Returns how long an object store may take to answer one request: 30 s with the default limit, and more with a higher one. */
    public static Duration forOneRequest(Duration limit) {
        return Collections.max(List.of(limit, DEFAULT)).dividedBy(REQUESTS_PER_LIMIT);
    }

    /** Works like {@link #forOneRequest} for a new repository, whose address may be mistyped: 10 s with the default limit. */
    public static Duration forFirstRequest(Duration limit) {
        return forOneRequest(limit).dividedBy(3);
    }

    /** Returns a message if the value is invalid. */
    public static Optional<String> error(Map<String, String> parameters) {
        return Optional.ofNullable(parameters.get(PARAMETER))
                .filter(value -> parse(value).isEmpty())
                .map(value -> "invalid value \"" + value + "\" for " + PARAMETER
                        + ": expected a duration from 1s to 24h, such as 30min");
    }

    private static Optional<Duration> parse(String value) {
        return Durations.parse(value).filter(limit -> limit.compareTo(MIN) >= 0 && limit.compareTo(MAX) <= 0);
    }

    /** Describes a program that has exceeded the limit, for the end of a message. */
    public static String exceeded(Duration limit) {
        return "timed out and was killed after " + Quantities.of(limit)
                + " without progress; if the repository is only slow, raise " + HOW_TO_RAISE;
    }
}
