package io.quorate.agent.postgres.slots;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.InputLimit;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.format.SlotState;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.Switchover;
import java.io.IOException;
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
 * Copies the primary's logical replication slots to a standby. Before version 16, PostgreSQL cannot create logical
 * slots on a standby, and it reads the files in {@code pg_replslot} only at startup. A copy is therefore first staged
 * outside the data directory, and then installed before the next start. The technique comes from Patroni.
 *
 * <p>Failover slots need this too, for their first copy. PostgreSQL cannot create a copy at the position of a consumer
 * that is stopped or lags, so a cloned or rewound standby would have none for an unlimited time.
 */
public final class SlotCopies {
    private static final Logger LOG = LoggerFactory.getLogger(SlotCopies.class);
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final String STATE = "state";

    private static final String SNAPSHOTS = "pg_logical/snapshots";
    private static final String SNAPSHOT_LSN = "replace(split_part(f, '.', 1), '-', '/')::pg_lsn";

    /** Queries the first serialized snapshot from which a slot can start to decode. */
    static final String FIRST_SNAPSHOT = "SELECT f FROM pg_replication_slots s, pg_ls_dir('" + SNAPSHOTS
            + "', true, false) f WHERE s.slot_name = ? AND f ~ '^[0-9A-F]+-[0-9A-F]+[.]snap$' AND " + SNAPSHOT_LSN
            + " BETWEEN s.restart_lsn AND s.confirmed_flush_lsn ORDER BY " + SNAPSHOT_LSN + " LIMIT 1";

    private static final String READ_SNAPSHOT = "SELECT encode(pg_read_binary_file('" + SNAPSHOTS + "/' || ?), 'hex')";

    /** Tests that a slot still begins at a position. A slot that is being created has no confirmed position. */
    private static final String STARTS_AT = "SELECT EXISTS (SELECT FROM pg_replication_slots"
            + " WHERE slot_name = ? AND restart_lsn = ?::pg_lsn AND confirmed_flush_lsn IS NOT NULL)";

    /**
     * The number of attempts to read a consistent copy. A slot advances at most every few seconds, so a few attempts
     * are enough.
     */
    private static final int TRIES = 3;

    private final ServerContext context;

    public SlotCopies(ServerContext context) {
        this.context = context;
    }

    /** Returns the names of the staged slots, which will be installed at the next start. */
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

    /**
     * Stages all protected logical slots for a data directory that was just cloned or rewound from the upstream server.
     * Failures are only logged, because the data directory is usable without the slots.
     */
    public void stage(Upstream upstream, Deadline deadline) {
        List<String> permanent = context.shared().recorded().settings().slots().stream()
                .filter(PermanentSlot::isLogical)
                .map(PermanentSlot::name)
                .toList();
        try {
            for (String slot : staged(context.files())) {
                unstage(slot);
            }
            for (String slot : permanent) {
                context.slotMarks().markInvalid(slot, upstream.epoch());
            }
            if (!upstream.isSource() && (!permanent.isEmpty() || new FailoverSlots(context).areSupported())) {
                stage(permanent, upstream, deadline);
            }
        } catch (IOException | RuntimeException | SQLException | OperationFailed e) {
            logCopyFailure(e);
        }
    }

    private void stage(List<String> permanent, Upstream upstream, Deadline deadline)
            throws IOException, SQLException, OperationFailed {
        try (ServerSession session = context.sessions()
                .openUpstream(upstream, context.secrets().replicationPassword(), deadline.atMost(CONNECT))) {
            for (ReplicationSlot slot : ReplicationSlot.readAll(session).values()) {
                if (slot.isLogical() && !slot.isLost() && (slot.isFailover() || permanent.contains(slot.name()))) {
                    stage(session, slot.name());
                    new SlotWal(context).fetchMissing(session, slot.name(), deadline);
                }
            }
        }
    }

    private void logCopyFailure(Exception failure) {
        LOG.atWarn()
                .addKeyValue("node", context.settings().node())
                .addKeyValue("reason", failure.getMessage())
                .log("could not copy the primary's logical slots yet");
    }

    /** Stages a copy of one slot. Does nothing if the primary has no such slot, or has removed the slot's WAL. */
    void stage(ServerSession upstream, String slot) throws IOException, SQLException {
        boolean isStaged = false;
        for (int i = 0; i < TRIES && !isStaged; i++) {
            isStaged = stageOnce(upstream, slot);
        }
    }

    /**
     * Tries once to stage the slot's state file and its first snapshot. Returns false if the slot advanced in the
     * meantime.
     *
     * <p>Decoding starts from the snapshot that was saved at the slot's first WAL record. Without that snapshot,
     * decoding would wait for all transactions that were running at that point, and would skip everything committed in
     * the meantime. A new slot has no snapshot, or that of another slot, and then starts exactly as it does on the
     * primary. PostgreSQL replaces these files atomically, so they are always read complete.
     */
    private boolean stageOnce(ServerSession upstream, String slot) throws IOException, SQLException {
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
            copy.append(upstream.text(READ_SNAPSHOT, file));
        }
        // restart_lsn only moves forward, so an unchanged value means that the snapshot matches the state.
        if (!upstream.isTrue(STARTS_AT, slot, restartLsn(state.get()).toString())) {
            return false;
        }
        InputLimit.FILE_BYTES.require(copy.length(), "the copy of slot " + slot);
        context.writer().makeDirectory(context.files().stagedSlots());
        context.writer().write(staged(slot), copy.toString());
        return true;
    }

    /** Gives the running server the first snapshot of the primary's slot, unless that slot has left the given start. */
    void fetchSnapshot(ServerSession primary, String slot, String start) throws IOException, SQLException {
        for (List<Optional<String>> name : primary.rows(FIRST_SNAPSHOT, slot)) {
            String file = name.get(0).orElseThrow();
            String content = primary.text(READ_SNAPSHOT, file);
            if (primary.isTrue(STARTS_AT, slot, start)) {
                writeSnapshot(file, content);
            }
        }
    }

    private void writeSnapshot(String file, String hex) throws IOException {
        context.writer()
                .write(
                        context.files().data().resolve(SNAPSHOTS).resolve(file),
                        HexFormat.of().parseHex(hex));
    }

    void unstage(String slot) throws IOException {
        if (Files.exists(staged(slot))) {
            context.writer().delete(staged(slot));
        }
    }

    /**
     * Installs the staged slots in {@code pg_replslot} before the server starts. Installs only as many as the
     * configuration allows, because PostgreSQL does not start with a logical slot and an insufficient
     * {@code wal_level}, or with more slots than {@code max_replication_slots}.
     */
    public void install(Deadline deadline) throws InterruptedException {
        try {
            List<String> staged = staged(context.files());
            installStaged(staged, deadline);
            SlotFiles slots = new SlotFiles(context.files().data(), context.writer());
            slots.markFailoverSlotsSynchronized();
            dropCopiesIfDelayed(slots, staged, deadline);
            if (slots.hasConflictDetectionSlot() && isStartingAsStandby()) {
                slots.drop(SlotFiles.CONFLICT_DETECTION);
            }
        } catch (IOException | OperationFailed | RuntimeException e) {
            logCopyFailure(e);
        }
    }

    /** Returns true if another node has the lease or is about to get it. A primary also starts in recovery. */
    private boolean isStartingAsStandby() {
        return context.cluster()
                .get()
                .flatMap(state -> state.switchover()
                        .map(Switchover::to)
                        .or(() -> state.lease().map(Lease::holder)))
                .filter(next -> !next.equals(context.settings().node()))
                .isPresent();
    }

    /**
     * Drops a delayed standby's copies of failover slots, which it can neither advance nor drop while it runs. A primary
     * also starts in recovery, so a slot counts as a copy only if it was staged or the server last followed another node.
     */
    private void dropCopiesIfDelayed(SlotFiles slots, List<String> staged, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        for (String name : slots.userSlots()) {
            if (slots.isFailover(name) && (staged.contains(name) || hasFollowedAnotherNode())) {
                if (context.programs()
                        .configured("recovery_min_apply_delay", deadline)
                        .equals("0")) {
                    return;
                }
                slots.drop(name);
            }
        }
    }

    private boolean hasFollowedAnotherNode() throws IOException {
        Epoch last = EpochSetting.lastIn(context.files().epoch());
        return context.cluster()
                .get()
                .flatMap(ClusterState::primary)
                .filter(primary -> primary.epoch().equals(last)
                        && !primary.holder().equals(context.settings().node()))
                .isPresent();
    }

    private void installStaged(List<String> staged, Deadline deadline) throws IOException, InterruptedException {
        int availableSlots = staged.isEmpty() ? 0 : availableSlots(deadline);
        for (String slot : staged) {
            Path directory = slots().resolve(slot);
            if (Files.notExists(directory)) {
                List<String> copy = SmallFiles.readAllLines(staged(slot));
                if (availableSlots <= 0 || !hasWalFor(copy.get(0), deadline)) {
                    // The slot is copied from the primary again as soon as this server is running.
                    unstage(slot);
                    continue;
                }
                // Only permanent slots have marks. Any other slot was staged while the server was stopped, so
                // PostgreSQL
                // itself notices if replay removes rows that the copy needs.
                if (context.slotMarks().slots().contains(slot)) {
                    context.slotMarks().markInvalid(slot);
                }
                if (copy.size() > 1) {
                    writeSnapshot(copy.get(1), copy.get(2));
                }
                Path incomplete = temporaryDirectory(slot);
                context.writer().makeDirectory(incomplete);
                context.writer().write(incomplete.resolve(STATE), HexFormat.of().parseHex(copy.get(0)));
                context.writer().rename(incomplete, directory);
                availableSlots--;
            }
            unstage(slot);
        }
    }

    private boolean hasWalFor(String state, Deadline deadline) throws IOException, InterruptedException {
        try {
            long segmentBytes = context.programs()
                    .controlData(context.files().data(), deadline)
                    .walSegmentBytes();
            return new WalSegments(context.files().wal()).reachBackTo(restartLsn(state), segmentBytes);
        } catch (OperationFailed unreadable) {
            // The server start will hit the same error.
            return false;
        }
    }

    /** Extracts {@code restart_lsn}, the position at which decoding starts, from a hex-encoded state file. */
    private static Lsn restartLsn(String state) {
        return SlotState.restartLsn(HexFormat.of().parseHex(state));
    }

    /**
     * Returns how many more logical slots the server can start with, while leaving enough slots for the other nodes
     * after a promotion.
     */
    private int availableSlots(Deadline deadline) throws IOException, InterruptedException {
        try {
            boolean canDecode = DataDirectoryProbe.majorVersion(context.files().data())
                            .filter(MajorVersions::decodesAtReplicaLevel)
                            .isPresent()
                    || context.programs().configured("wal_level", deadline).equals(SettingsRules.LOGICAL);
            return canDecode
                    ? Integer.parseInt(context.programs().configured("max_replication_slots", deadline))
                            - SettingsRules.OWN_SLOTS
                            - ReplicationSlot.countForeign(namesIn(slots()))
                    : 0;
        } catch (OperationFailed unreadable) {
            // The server start will hit the same error, and can handle it.
            return 0;
        }
    }

    /**
     * Removes the slots that are not yet valid for failover or are no longer wanted, after a server start failed
     * because of a slot. Returns true if a slot was removed.
     */
    public boolean removeUnusableSlots(String reason) {
        try {
            return tryRemoveUnusableSlots(reason);
        } catch (IOException | RuntimeException e) {
            // The caller has other ways to repair the failed start.
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .setCause(e)
                    .log("could not determine whether replication slots prevent the server from starting");
            return false;
        }
    }

    private boolean tryRemoveUnusableSlots(String reason) throws IOException {
        boolean hasAny = false;
        if (reason.contains("slot")) {
            List<String> wanted = context.shared().recorded().settings().slots().stream()
                    .map(PermanentSlot::name)
                    .toList();
            boolean isLatest =
                    context.slotMarks().isLatest(context.shared().recorded().number());
            Set<String> ours = context.slotMarks().slots();
            for (String slot : namesIn(slots())) {
                boolean isUnwanted = isLatest && ours.contains(slot) && !wanted.contains(slot);
                if (isUnwanted || context.slotMarks().isInvalid(slot)) {
                    context.writer().rename(slots().resolve(slot), temporaryDirectory(slot));
                    hasAny = true;
                }
            }
        }
        return hasAny;
    }

    private Path slots() {
        return context.files().data().resolve("pg_replslot");
    }

    /** Returns the slot's temporary directory. PostgreSQL removes slot directories with this suffix at startup. */
    private Path temporaryDirectory(String slot) {
        return slots().resolve(slot + ".tmp");
    }

    private Path staged(String slot) {
        return context.files().stagedSlots().resolve(slot);
    }
}
