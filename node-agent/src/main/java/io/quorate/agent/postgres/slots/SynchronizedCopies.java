package io.quorate.agent.postgres.slots;

import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Verifies the copies that PostgreSQL 19.0 synchronizes. That version can make a copy permanent although decoding from
 * it reaches no consistent snapshot before the consumer's position (corrected by commit f66932c8dd4). After a promotion,
 * the consumer would silently miss the transactions that committed in between.
 *
 * <p>A copy is consistent if this server has a serialized snapshot between the copy's start and its position. PostgreSQL
 * writes one as the consumer advances. Until then, the agent fetches that of the primary. If the primary has none
 * either, a copy at the same positions decodes exactly as the primary's slot does, which is recorded in a file.
 */
final class SynchronizedCopies {
    private static final int AFFECTED_MAJOR = 19;
    private static final String IS_AFFECTED = "SELECT current_setting('server_version_num') = '190000'";

    /** Tests in one statement that the slot has not moved, because PostgreSQL removes the snapshots behind a slot. */
    private static final String IS_WITHOUT_SNAPSHOT = "SELECT EXISTS (SELECT FROM pg_replication_slots"
            + " WHERE slot_name = ? AND restart_lsn = ?::pg_lsn AND confirmed_flush_lsn = ?::pg_lsn)"
            + " AND NOT EXISTS (" + SlotCopies.FIRST_SNAPSHOT + ")";

    private final ServerContext context;

    SynchronizedCopies(ServerContext context) {
        this.context = context;
    }

    /** Returns false if the major version shows that no copy needs a check. This needs no session. */
    boolean mayBeAffected() throws IOException {
        return DataDirectoryProbe.majorVersion(context.files().data()).equals(Optional.of(AFFECTED_MAJOR));
    }

    /** Returns true if the slot is a synchronized copy that is not known to decode all changes after its position. */
    boolean isUnverified(ServerSession session, ReplicationSlot copy) throws IOException, SQLException {
        return copy.isSynced()
                && copy.isUsableFailoverSlot()
                && mayBeAffected()
                && session.isTrue(IS_AFFECTED)
                && session.rows(SlotCopies.FIRST_SNAPSHOT, copy.name()).isEmpty()
                && !recorded().contains(entry(copy));
    }

    /** Makes an unverified copy usable, if the primary's slot has the same start. */
    void complete(ServerSession primary, ReplicationSlot original, ReplicationSlot copy)
            throws IOException, SQLException {
        if (copy.start().isEmpty() || copy.position().isEmpty() || !copy.start().equals(original.start())) {
            return;
        }
        String start = copy.start().get().toString();
        if (primary.isTrue(
                IS_WITHOUT_SNAPSHOT, copy.name(), start, copy.position().get().toString(), copy.name())) {
            List<String> entries = new ArrayList<>(recorded());
            entries.removeIf(entry -> entry.startsWith(copy.name() + " "));
            entries.add(entry(copy));
            context.writer().write(context.files().verifiedSlots(), String.join("\n", entries) + "\n");
        } else {
            new SlotCopies(context).fetchSnapshot(primary, copy.name(), start);
        }
    }

    private List<String> recorded() throws IOException {
        return StateFile.skipDamagedLines(context.files().verifiedSlots(), StandardCharsets.UTF_8, Optional::of);
    }

    private static String entry(ReplicationSlot copy) {
        return copy.name() + " " + copy.start().map(String::valueOf).orElse("");
    }
}
