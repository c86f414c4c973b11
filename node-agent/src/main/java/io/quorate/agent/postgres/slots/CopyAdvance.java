package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PermanentSlot;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/** Advances a standby's copy of a permanent slot that PostgreSQL does not synchronize. */
final class CopyAdvance {
    /** The timeout for advancing a slot. Each time, PostgreSQL reads the WAL again from the oldest transaction that was in progress. */
    private static final Duration LIMIT = Duration.ofMinutes(1);

    /**
     * Matches the SQLSTATEs of transient errors that are not caused by the copy, such as a lost connection,
     * insufficient resources or a terminated session.
     */
    private static final Pattern TRANSIENT_ERRORS = Pattern.compile("null|(08|40|53|57).*");

    private static final String IN_USE = "55006";

    /** The largest distance in bytes of WAL, because a single step that exceeds the timeout would be repeated forever. */
    private static final long LONGEST_STEP = 128L << 20;

    private final ServerContext context;

    CopyAdvance(ServerContext context) {
        this.context = context;
    }

    /** Advances the copy towards the position of the primary's slot. Returns the error if the copy is unusable. */
    Optional<String> towards(PermanentSlot slot, ReplicationSlot original, ReplicationSlot copy) throws SQLException {
        if (original.position().isEmpty() || !isDue(original, copy)) {
            return Optional.empty();
        }
        long step = copy.position().map(Lsn::value).orElse(0L) + LONGEST_STEP;
        Lsn target = new Lsn(Math.min(original.position().get().value(), step));
        ServerSession session = context.sessions().open(ReplicationSlot.databaseOf(slot), Deadline.in(LIMIT));
        try (session) {
            session.rows(
                    "SELECT end_lsn::text FROM pg_replication_slot_advance(?, ?::pg_lsn)",
                    slot.name(),
                    target.toString());
            return Optional.empty();
        } catch (SQLException e) {
            String state = String.valueOf(e.getSQLState());
            if (TRANSIENT_ERRORS.matcher(state).matches()) {
                throw e;
            }
            // A consumer that is connected to this standby advances the slot itself.
            return state.equals(IN_USE) ? Optional.empty() : Optional.of("it could not be advanced: " + e.getMessage());
        }
    }

    /** One call releases the catalog rows only up to the first record that allows it, so a second may be needed at the same position. */
    private static boolean isDue(ReplicationSlot original, ReplicationSlot copy) {
        Lsn target = original.position().orElseThrow();
        boolean needsOlderRows = copy.catalogXmin().isPresent()
                && original.catalogXmin()
                        .filter(xid ->
                                ReplicationSlot.isBefore(copy.catalogXmin().get(), xid))
                        .isPresent();
        return copy.position()
                .map(position -> target.isAfter(position) || (needsOlderRows && target.equals(position)))
                .orElse(true);
    }
}
