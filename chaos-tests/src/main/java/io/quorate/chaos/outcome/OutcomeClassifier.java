package io.quorate.chaos.outcome;

import io.quorate.chaos.history.Outcome;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Determines the outcome of a transaction from its JDBC result. {@link Outcome#FAIL} is returned only if the
 * transaction certainly was not committed and never will be. Any SQLSTATE that is not listed here gives
 * {@link Outcome#INFO}. The SQLSTATEs are in appendix A of the PostgreSQL manual.
 */
public final class OutcomeClassifier {
    /** The SQLSTATEs that mean, in any phase, that the server rejected the statement or the COMMIT and rolled back. */
    private static final Set<String> ROLLED_BACK = Set.of(
            "40001", // serialization_failure
            "40P01", // deadlock_detected
            "0A000", // feature_not_supported: a standby's response to SERIALIZABLE
            "25006", // read_only_sql_transaction
            "25P02"); // in_failed_sql_transaction: pgjdbc also uses this for a COMMIT that the server answered with
    // ROLLBACK

    /** The SQLSTATEs that mean that the server rejected the connection. */
    private static final Set<String> CONNECTION_REJECTED = Set.of(
            "57P03", // cannot_connect_now
            "53300", // too_many_connections
            "3D000"); // invalid_catalog_name

    private static final String INVALID_AUTHORIZATION = "28";

    /** The SQLSTATEs of a failed statement. They prove a rollback only if COMMIT has not been sent. */
    private static final Set<String> STATEMENT_FAILED = Set.of(
            "53100", // disk_full
            "53200", // out_of_memory
            "55P03", // lock_not_available
            "42501", // insufficient_privilege
            "42P01"); // undefined_table

    private static final String UNIQUE_VIOLATION = "23505";
    private static final String PLAIN_WARNING = "01000";
    private static final String ADMIN_SHUTDOWN = "57P01";

    private OutcomeClassifier() {}

    /**
     * Classifies a transaction that finished without an exception, using the warnings of its statements and its COMMIT.
     */
    public static Classification ofSuccess(boolean isWrite, @Nullable SQLWarning warnings) {
        return warningOf(isWrite, warnings)
                .orElseGet(() -> new Classification(Outcome.OK, "committed without a warning"));
    }

    /**
     * Classifies a transaction that failed with an exception.
     *
     * @param isWrite whether any of its statements could have changed rows; a read-only transaction cannot have
     *     committed anything
     */
    public static Classification ofError(
            boolean isWrite, Phase phase, SQLException error, @Nullable SQLWarning warnings) {
        if (!isWrite) {
            return new Classification(Outcome.FAIL, "the read failed: " + describe(error));
        }
        if (phase == Phase.CONNECTING || phase == Phase.BEFORE_FIRST_STATEMENT) {
            return new Classification(Outcome.FAIL, "nothing was sent: " + describe(error));
        }
        Optional<Classification> warning = warningOf(true, warnings);
        if (warning.isPresent()) {
            return warning.get();
        }
        // If the outcome of any exception in the chain is unknown, the overall outcome is unknown.
        return chain(error).stream()
                .map(link -> ofLink(phase, link))
                .filter(classification -> classification.outcome() == Outcome.INFO)
                .findFirst()
                .orElseGet(() -> ofLink(phase, error));
    }

    private static Classification ofLink(Phase phase, SQLException link) {
        String state = link.getSQLState() == null ? "" : link.getSQLState();
        if (ROLLED_BACK.contains(state)) {
            return new Classification(Outcome.FAIL, "rolled back: " + describe(link));
        }
        if (CONNECTION_REJECTED.contains(state) || state.startsWith(INVALID_AUTHORIZATION)) {
            return new Classification(Outcome.FAIL, "connection rejected: " + describe(link));
        }
        if (phase == Phase.IN_TRANSACTION && STATEMENT_FAILED.contains(state)) {
            return new Classification(Outcome.FAIL, "failed before COMMIT: " + describe(link));
        }
        if (state.equals(UNIQUE_VIOLATION)) {
            // No other operation uses this ID, so an earlier attempt of the same write may have been committed.
            return new Classification(Outcome.INFO, "the operation's own ID already exists: " + describe(link));
        }
        return new Classification(Outcome.INFO, "unknown: " + describe(link));
    }

    /**
     * Returns an unknown outcome if a warning indicates a cancelled wait for standbys. Such a commit succeeds with a
     * warning (src/backend/replication/syncrep.c), but may exist only locally. The text may be localized, so every
     * generic warning is treated as that one.
     */
    private static Optional<Classification> warningOf(boolean isWrite, @Nullable SQLWarning first) {
        if (!isWrite) {
            return Optional.empty();
        }
        for (SQLWarning warning = first; warning != null; warning = warning.getNextWarning()) {
            String text = String.valueOf(warning.getMessage()).toLowerCase(Locale.ROOT);
            String state = String.valueOf(warning.getSQLState());
            if (text.contains("synchronous replication")
                    || state.equals(PLAIN_WARNING)
                    || state.equals(ADMIN_SHUTDOWN)) {
                return Optional.of(new Classification(Outcome.INFO, "possibly not replicated: " + describe(warning)));
            }
        }
        return Optional.empty();
    }

    /** Returns the exception, its causes and its chained exceptions, each once. */
    private static List<SQLException> chain(SQLException error) {
        List<SQLException> chain = new ArrayList<>();
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        error.forEach(link -> {
            if (seen.add(link) && link instanceof SQLException sql) {
                chain.add(sql);
            }
        });
        return chain;
    }

    private static String describe(SQLException error) {
        return error.getSQLState() + " " + error.getMessage();
    }
}
