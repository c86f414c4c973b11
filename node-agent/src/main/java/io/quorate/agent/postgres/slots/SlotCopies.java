package io.quorate.agent.postgres.slots;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the primary's logical slots to a standby. PostgreSQL makes none there (before 16), and reads the files in {@code pg_replslot} only
 * when it starts: so a copy is put beside the data directory first, and in its place before the next start. The idea is Patroni's.
 */
public final class SlotCopies {
    private static final Logger LOG = LoggerFactory.getLogger(SlotCopies.class);
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final String STATE = "state";
    /** Where that file says from where on the slot decodes: the same in all versions. */
    private static final int RESTART_LSN = 96;

    private static final String SNAPSHOTS = "pg_logical/snapshots";
    private static final String PLACE_OF_SNAPSHOT = "replace(split_part(f, '.', 1), '-', '/')::pg_lsn";
    private static final String FIRST_SNAPSHOT = "SELECT f FROM pg_replication_slots s, pg_ls_dir('" + SNAPSHOTS
            + "', true, false) f WHERE s.slot_name = ? AND f ~ '^[0-9A-F]+-[0-9A-F]+[.]snap$' AND " + PLACE_OF_SNAPSHOT
            + " BETWEEN s.restart_lsn AND s.confirmed_flush_lsn ORDER BY " + PLACE_OF_SNAPSHOT + " LIMIT 1";
    /** A slot moves on every few seconds at most. */
    private static final int TRIES = 3;

    private final ServerContext on;

    public SlotCopies(ServerContext on) {
        this.on = on;
    }

    /** Names of those that the next start brings. */
    public static List<String> staged(ServerFiles files) throws IOException {
        return Files.isDirectory(files.stagedSlots()) ? namesIn(files.stagedSlots()) : List.of();
    }

    private static List<String> namesIn(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(name -> !name.contains("."))
                    .sorted()
                    .toList();
        }
    }

    /** All that are the same on all nodes, for a directory that has just been made from the upstream's. Without them it is as good. */
    public void stage(Upstream upstream, Deadline deadline) {
        List<PermanentSlot> slots = on.shared().recorded().settings().slots().stream()
                .filter(PermanentSlot::isLogical)
                .toList();
        try {
            for (String slot : staged(on.files())) {
                unstage(slot);
            }
            if (!slots.isEmpty()) {
                stage(slots, upstream, deadline);
            }
        } catch (IOException | RuntimeException | SQLException | OperationFailed e) {
            tell(e);
        }
    }

    private void stage(List<PermanentSlot> slots, Upstream upstream, Deadline deadline)
            throws IOException, SQLException, OperationFailed {
        try (ServerSession session =
                on.sessions().openUpstream(upstream, on.secrets().replicationPassword(), deadline.atMost(CONNECT))) {
            for (PermanentSlot slot : slots) {
                stage(session, slot.name(), upstream.epoch());
                new SlotWal(on).bring(session, slot.name(), deadline);
            }
        }
    }

    private void tell(Exception failure) {
        LOG.atWarn()
                .addKeyValue("node", on.settings().node())
                .addKeyValue("reason", failure.getMessage())
                .log("the primary's logical slots are not copied yet");
    }

    /** Does nothing where the primary has no such slot, or has lost its WAL. */
    void stage(ServerSession upstream, String slot, Epoch epoch) throws IOException, SQLException {
        boolean isStaged = false;
        for (int i = 0; i < TRIES && !isStaged; i++) {
            isStaged = stageOnce(upstream, slot, epoch);
        }
    }

    /**
     * Decoding begins with the snapshot that was saved at its first record. Without one it would wait until all transactions of that moment
     * have ended, and leave out what was committed meanwhile. A new slot has none, or another slot's: it begins as on the primary.
     * PostgreSQL replaces these files at one instant, so they are read whole.
     */
    private boolean stageOnce(ServerSession upstream, String slot, Epoch epoch) throws IOException, SQLException {
        Optional<String> state = upstream.row(
                        "SELECT encode(pg_read_binary_file('pg_replslot/' || slot_name || '/state'), 'hex')"
                                + " FROM (SELECT max(slot_name::text) AS slot_name FROM pg_replication_slots"
                                + " WHERE slot_name = ?) s",
                        slot)
                .get(0);
        if (state.isEmpty()) {
            return true;
        }
        StringBuilder copy = new StringBuilder(state.get());
        for (List<Optional<String>> name : upstream.rows(FIRST_SNAPSHOT, slot)) {
            String file = name.get(0).orElseThrow();
            copy.append('\n').append(file).append('\n');
            copy.append(upstream.text("SELECT encode(pg_read_binary_file('" + SNAPSHOTS + "/' || ?), 'hex')", file));
        }
        // It only ever moves on: so the snapshot was the state's. One that is still being made has confirmed nothing.
        if (!upstream.isTrue(
                "SELECT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = ? AND restart_lsn = ?::pg_lsn"
                        + " AND confirmed_flush_lsn IS NOT NULL)",
                slot,
                restart(state.get()).toString())) {
            return false;
        }
        on.writer().makeDirectory(on.files().stagedSlots());
        on.writer().write(staged(slot), copy.toString());
        on.slotMarks().unsound(slot, epoch);
        return true;
    }

    void unstage(String slot) throws IOException {
        on.writer().delete(staged(slot));
    }

    /** Before a start. PostgreSQL would not come up with a logical slot at another wal_level, or with more slots than it may have. */
    public void place(Deadline deadline) throws InterruptedException {
        try {
            placeStaged(deadline);
        } catch (IOException | RuntimeException e) {
            tell(e);
        }
    }

    private void placeStaged(Deadline deadline) throws IOException, InterruptedException {
        List<String> staged = staged(on.files());
        int room = staged.isEmpty() ? 0 : room(deadline);
        for (String slot : staged) {
            Path directory = slots().resolve(slot);
            if (Files.notExists(directory)) {
                List<String> copy = Files.readAllLines(staged(slot));
                if (room <= 0 || !hasWalFor(copy.get(0), deadline)) {
                    // The primary's is copied anew as soon as this server runs.
                    continue;
                }
                on.slotMarks().unsound(slot);
                if (copy.size() > 1) {
                    Path snapshot = on.files().data().resolve(SNAPSHOTS).resolve(copy.get(1));
                    on.writer().write(snapshot, HexFormat.of().parseHex(copy.get(2)));
                }
                Path incomplete = incomplete(slot);
                on.writer().makeDirectory(incomplete);
                on.writer().write(incomplete.resolve(STATE), HexFormat.of().parseHex(copy.get(0)));
                on.writer().rename(incomplete, directory);
                room--;
            }
            unstage(slot);
        }
    }

    private boolean hasWalFor(String state, Deadline deadline) throws IOException, InterruptedException {
        try {
            long segmentBytes =
                    on.programs().controlData(on.files().data(), deadline).walSegmentBytes();
            return new WalSegments(on.files().wal()).reachBackTo(restart(state), segmentBytes);
        } catch (OperationFailed unreadable) {
            // The start meets it again.
            return false;
        }
    }

    /** From where on a slot with this state decodes. */
    private static Lsn restart(String state) {
        return new Lsn(ByteBuffer.wrap(HexFormat.of().parseHex(state))
                .order(ByteOrder.nativeOrder())
                .getLong(RESTART_LSN));
    }

    /** How many more the server would start with, and still have places for the nodes' own after a promotion. */
    private int room(Deadline deadline) throws IOException, InterruptedException {
        try {
            boolean isLogical = on.programs().configured("wal_level", deadline).equals(SettingsRules.LOGICAL);
            return isLogical
                    ? Integer.parseInt(on.programs().configured("max_replication_slots", deadline))
                            - SettingsRules.OWN_SLOTS
                            - ReplicationSlot.others(namesIn(slots()))
                    : 0;
        } catch (OperationFailed unreadable) {
            // The start meets it again, and can help itself.
            return 0;
        }
    }

    /** After a start that failed for a slot: takes those away that nobody relies on yet, or any more. True when there was one. */
    public boolean withdraw(String reason) {
        try {
            return hasWithdrawn(reason);
        } catch (IOException | RuntimeException e) {
            // There are other remedies.
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .setCause(e)
                    .log("whether slots keep the server from starting cannot be told");
            return false;
        }
    }

    private boolean hasWithdrawn(String reason) throws IOException {
        boolean hasAny = false;
        if (reason.contains("slot")) {
            List<String> wanted = on.shared().recorded().settings().slots().stream()
                    .map(PermanentSlot::name)
                    .toList();
            boolean isLatest = on.slotMarks().isLatest(on.shared().recorded().number());
            Set<String> ours = on.slotMarks().slots();
            for (String slot : namesIn(slots())) {
                boolean isUnwanted = isLatest && ours.contains(slot) && !wanted.contains(slot);
                if (isUnwanted || on.slotMarks().isUnsound(slot)) {
                    on.writer().rename(slots().resolve(slot), incomplete(slot));
                    hasAny = true;
                }
            }
        }
        return hasAny;
    }

    private Path slots() {
        return on.files().data().resolve("pg_replslot");
    }

    /** PostgreSQL removes what has such a name when it starts. */
    private Path incomplete(String slot) {
        return slots().resolve(slot + ".tmp");
    }

    private Path staged(String slot) {
        return on.files().stagedSlots().resolve(slot);
    }
}
