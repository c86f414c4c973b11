package io.quorate.agent.postgres.config;

import io.quorate.agent.core.decision.sync.SynchronizedSlots;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.LockFile;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.RawText;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.LatestClusterState;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyName;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.LegacyText;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Changes the configuration of a running server by writing files and reloading: the upstream, the epoch, the
 * synchronous standbys, and who may connect. Every start begins with {@link #reset}, so changes that lift its
 * restrictions need not survive a power failure.
 */
public final class LiveSettings {
    private static final String RELOAD_SETTING = "quorate.reload";
    private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RELOAD_TIMEOUT_UNDER_LOAD = Duration.ofMinutes(1);
    private static final Duration POLL = Duration.ofMillis(2);
    private static final int MAX_REPORTED_ERRORS = 3;

    /**
     * A marker line in the synchronous_standby_names file. It means that commits really wait for the listed standbys,
     * either since the server started or since a checkpoint after the list was set. It is written for each start, and
     * removed when the list becomes empty.
     */
    private static final String WAITING_IS_ON = LegacyText.SYNCHRONOUS_COMMIT_MARKER;

    private final ServerConfig settings;
    private final ServerFiles files;
    private final UserFiles userFiles;
    private final DurableFiles writer;
    private final PromiseFile promise;
    private final LatestClusterState cluster;
    private boolean isSuperuserReserved;
    private volatile boolean areReadsWithheld;

    LiveSettings(
            ServerConfig settings,
            ServerFiles files,
            UserFiles userFiles,
            DurableFiles writer,
            LatestClusterState cluster) {
        this.cluster = cluster;
        this.settings = settings;
        this.files = files;
        this.userFiles = userFiles;
        this.writer = writer;
        this.promise = new PromiseFile(files.promise(), writer, settings.node(), cluster);
    }

    /**
     * Resets the files before a start: no upstream, no commits acknowledged, and clients rejected. The epoch is kept.
     */
    void reset() throws IOException, OperationFailed {
        clearUpstream();
        writeStandbys(SyncList.blocked(), true);
        writer.writeChangedForThisRun(files.standbySlots(), "");
        writeEpoch(EpochSetting.lastIn(files.epoch()));
        writeAdmission(false);
        writer.writeForThisRun(files.reload(), ConfigText.setting(RELOAD_SETTING, "start"));
    }

    public PromiseFile promise() {
        return promise;
    }

    /**
     * Removes the upstream, and returns true if a reload is needed. The change is durable, because the absence of an
     * upstream is a promise on which an election may depend.
     */
    public synchronized boolean clearUpstream() throws IOException {
        return writer.writeChanged(files.upstream(), UpstreamConfig.none());
    }

    /** Configures the server to stream as a standby of the upstream's epoch. Returns true if a reload is needed. */
    public boolean writeUpstream(Upstream upstream) throws IOException, OperationFailed {
        int moves = cluster.moves().of(settings.node());
        return writeUpstream(upstream, new StandbyName(settings.node(), moves, upstream.epoch()).toString());
    }

    /** Configures the server to stream under a name that commits never wait for. Returns true if a reload is needed. */
    public boolean writeCloneUpstream(Upstream upstream) throws IOException, OperationFailed {
        return writeUpstream(upstream, StandbyName.forClone(settings.node()));
    }

    private boolean writeUpstream(Upstream upstream, String name) throws IOException, OperationFailed {
        promise.requireAllowed(upstream);
        boolean isOtherEpoch = writeEpoch(upstream.epoch());
        String slot = upstream.isStandby() || upstream.isSource()
                ? ""
                : UpstreamConfig.slotOf(settings.node(), cluster.moves());
        // The source may have a synchronous standby with this node's name, for which this node must not acknowledge
        // commits.
        String prefix = upstream.isSource() ? "standby." : "";
        String text = UpstreamConfig.streaming(
                        slot,
                        prefix + name,
                        upstream,
                        files.passwords(),
                        DataDirectoryProbe.majorVersion(files.data()).orElse(0))
                + cluster.standby().map(UpstreamConfig::demotion).orElse("");
        synchronized (this) {
            writer.writeChangedForThisRun(files.standbySlots(), "");
            return writer.writeChangedForThisRun(files.upstream(), text) || isOtherEpoch;
        }
    }

    /**
     * Updates the addresses of the upstream, and adds {@code wal_sender_timeout} if an earlier agent has omitted it.
     * Returns true if a reload is needed, at which the WAL receiver reconnects.
     * The lock ensures that a removed upstream is never written back.
     */
    synchronized boolean upgradeUpstream() throws IOException {
        if (Files.notExists(files.upstream())) {
            return false;
        }
        String text = RawText.read(files.upstream());
        String upgraded = UpstreamConfig.updated(text);
        return !upgraded.equals(text) && writer.writeChangedForThisRun(files.upstream(), RawText.bytes(upgraded));
    }

    /**
     * Writes the epoch durably, because the server reports it after the next start. Returns true if a reload is needed.
     */
    public boolean writeEpoch(Epoch epoch) throws IOException {
        return writer.writeChanged(files.epoch(), EpochSetting.text(epoch));
    }

    /**
     * Writes synchronous_standby_names, and returns true if a reload is needed. The marker that commits wait is kept
     * unless the list is empty.
     */
    public synchronized boolean writeStandbys(String list) throws IOException {
        return writeStandbys(list, isWaitingOn());
    }

    /**
     * Writes synchronous_standby_names, and returns true if a reload is needed.
     *
     * @param isWaitingOn true if the caller knows, independently of the file, that commits wait for standbys
     */
    public synchronized boolean writeStandbys(String list, boolean isWaitingOn) throws IOException {
        String setting = ConfigText.setting("synchronous_standby_names", list);
        String text = isWaitingOn && !list.isEmpty() ? setting + WAITING_IS_ON : setting;
        return writer.writeChangedForThisRun(files.standbys(), text);
    }

    /**
     * Derives synchronized_standby_slots from the last synchronous_standby_names that was written for this epoch.
     * Returns true if a reload is needed. A standby has no such list, because before 17.7 a parallel query fails if a
     * listed slot does not exist.
     */
    public synchronized boolean writeStandbySlots(Epoch epoch) throws IOException {
        MoveCounts moves = cluster.moves();
        SyncSet set = SyncList.parse(
                        ConfigText.valueIn(
                                SmallFiles.readAllLines(files.standbys()).get(0)),
                        epoch,
                        moves)
                .orElse(SyncSet.BLOCKED);
        if (!set.canAcknowledge() && cluster.get().isEmpty()) {
            return false;
        }
        Set<NodeId> others = cluster.get().stream()
                .flatMap(state -> state.members().values().stream())
                .filter(member -> member.isData() && !member.id().equals(settings.node()))
                .map(Member::id)
                .collect(Collectors.toSet());
        String slots = SynchronizedSlots.standbysFor(set, others).stream()
                .map(node -> UpstreamConfig.slotOf(node, moves))
                .sorted()
                .collect(Collectors.joining(","));
        return writer.writeChangedForThisRun(
                files.standbySlots(), ConfigText.setting("synchronized_standby_slots", slots));
    }

    /** Creates the files with the parameters for slots, because PostgreSQL logs a missing file at every reload. */
    synchronized void createSlotFiles() throws IOException {
        SlotWalLimit.createIfMissing(files, writer);
        for (Path file : List.of(files.standbySlots(), files.slotSynchronization())) {
            if (Files.notExists(file)) {
                writer.writeForThisRun(file, "");
            }
        }
    }

    /**
     * Removes the marker that commits wait, because another list has overridden this file. A promotion must then
     * confirm again that commits wait.
     */
    synchronized void clearWaitingMarker() throws IOException {
        if (isWaitingOn()) {
            String text = SmallFiles.readString(files.standbys());
            writer.writeForThisRun(files.standbys(), text.substring(0, text.length() - WAITING_IS_ON.length()));
        }
    }

    /**
     * Returns true if commits are known to have waited for the listed standbys since the server started, or since the
     * list was last empty.
     */
    public boolean isWaitingOn() throws IOException {
        return Files.exists(files.standbys())
                && new String(SmallFiles.readAllBytes(files.standbys()), StandardCharsets.ISO_8859_1)
                        .endsWith(WAITING_IS_ON);
    }

    /** Returns the settings that override too low values in the user's file, or an empty string if there are none. */
    synchronized String floors() throws IOException {
        return Files.exists(files.floors()) ? SmallFiles.readString(files.floors()) : "";
    }

    /** Writes the settings that override too low values. Returns true if a reload is needed. */
    synchronized boolean writeFloors(String text) throws IOException {
        return writer.writeChanged(files.floors(), text);
    }

    /** Writes the pg_hba.conf that accepts or rejects clients. Returns true if a reload is needed. */
    public synchronized boolean writeAdmission(boolean isOpen) throws IOException, OperationFailed {
        ClientRules rules = new ClientRules(settings, files, userFiles);
        ClientRules.Generated hba = isOpen ? rules.open(isSuperuserReserved) : rules.closed();
        boolean hasChanged = writer.writeChangedForThisRun(files.hba(), RawText.bytes(hba.text()));
        var _ = writer.writeChangedForThisRun(files.loginRole(), hba.loginRole());
        return writer.writeChangedForThisRun(files.admission(), HbaText.admission(isOpen)) || hasChanged;
    }

    /**
     * Copies the user's current pg_hba.conf rules for the next reload. If PostgreSQL cannot parse them, the old rules
     * are restored and the operation fails.
     */
    public void renewAdmission(ServerSession session) throws IOException, SQLException, OperationFailed {
        String before = RawText.read(files.hba());
        writeAdmission(true);
        String tried = RawText.read(files.hba());
        try {
            requireReadableHba(session);
        } catch (OperationFailed unreadable) {
            replaceHba(tried, before);
            throw unreadable;
        }
    }

    /**
     * Rewrites pg_hba.conf from the current rules, without changing whether clients are accepted. Returns true if a
     * reload is needed.
     */
    public synchronized boolean refreshAdmission() throws IOException, OperationFailed {
        return writeAdmission(isAdmissionOpen());
    }

    /**
     * Rewrites pg_hba.conf so that only the server's operating system user can log in as the superuser through a socket,
     * or so that the user's {@code local} rules decide again. The caller must reload. The choice is not stored, so a
     * restarted agent restores the user's rules.
     */
    public synchronized void reserveSuperuser(boolean isReserved) throws IOException, OperationFailed {
        isSuperuserReserved = isReserved;
        var _ = refreshAdmission();
    }

    /** Determines whether a standby rejects clients although it follows a primary. Changes no file, and never blocks. */
    public void withholdReads(boolean isWithheld) {
        areReadsWithheld = isWithheld;
    }

    public boolean areReadsWithheld() {
        return areReadsWithheld;
    }

    /** Returns true if the server was last configured to accept clients. */
    public boolean isAdmissionOpen() throws IOException {
        return Files.exists(files.admission())
                && RawText.read(files.admission()).equals(HbaText.admission(true));
    }

    /** Returns the node that the server was last configured to stream from. */
    public Optional<NodeId> upstream() throws IOException {
        return Files.exists(files.upstream())
                ? UpstreamConfig.upstreamIn(RawText.read(files.upstream()))
                : Optional.empty();
    }

    /**
     * Replaces the content of pg_hba.conf if it still equals the expected text. Both texts are raw. The server reads
     * the new content only at the next reload.
     */
    public synchronized boolean replaceHba(String expected, String next) throws IOException {
        if (!RawText.read(files.hba()).equals(expected)) {
            return false;
        }
        writer.writeForThisRun(files.hba(), RawText.bytes(next));
        return true;
    }

    /**
     * Writes parameters that override the configured ones until the next start or {@link #reload}, so that they do not
     * outlast an agent that was killed. An empty text removes them. The first line of the file is the value that a
     * concurrent reload waits for.
     */
    public synchronized void writeTemporary(String parameters) throws IOException {
        String before = SmallFiles.readString(files.reload());
        String text = before.lines().findFirst().orElse("") + "\n" + parameters;
        if (text.length() == before.length()) {
            // Overwrite in place: replacing a file makes ext4 flush it, which would wait behind the checkpoint that is
            // to be slowed down.
            Files.writeString(files.reload(), text, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
        } else {
            writer.writeForThisRun(files.reload(), text);
        }
    }

    /**
     * Reloads the configuration, and waits until the session sees a token that was written for this reload. An invalid
     * setting makes PostgreSQL reject the whole reload, which fails the operation.
     */
    public void reload(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        String token = UUID.randomUUID().toString();
        synchronized (this) {
            writer.writeForThisRun(files.reload(), ConfigText.setting(RELOAD_SETTING, token));
        }
        session.execute("SELECT pg_reload_conf()");
        Deadline longest = deadline.atMost(RELOAD_TIMEOUT_UNDER_LOAD);
        Deadline limit = longest.atMost(RELOAD_TIMEOUT);
        while (!token.equals(session.text("SELECT current_setting('" + RELOAD_SETTING + "')"))) {
            if (isPostmasterBusy()) {
                limit = longest.atMost(RELOAD_TIMEOUT);
            }
            if (limit.hasPassed()) {
                throw new OperationFailed("PostgreSQL did not apply the changed configuration: "
                        + ConfigFileErrors.of(session).stream()
                                .limit(MAX_REPORTED_ERRORS)
                                .collect(Collectors.joining("; ")));
            }
            Thread.sleep(POLL.toMillis());
        }
    }

    /**
     * Returns true if the postmaster is running, or is waiting for a CPU or for disk I/O. It may then not have handled
     * the reload signal yet.
     */
    private boolean isPostmasterBusy() throws IOException {
        return LockFile.read(files.data())
                .flatMap(LockFile::pid)
                .flatMap(ProcessStatus::of)
                .filter(status -> status.state() == 'R' || status.state() == 'D')
                .isPresent();
    }

    /**
     * Fails if PostgreSQL cannot parse the user's pg_hba.conf rules. PostgreSQL keeps using the old rules in that case.
     */
    public void requireReadableHba(ServerSession session) throws IOException, SQLException, OperationFailed {
        List<HbaError> errors = HbaError.all(session);
        if (!errors.isEmpty()) {
            int before = HbaText.linesBeforeUsers(RawText.read(files.hba()));
            throw new OperationFailed("cannot accept client connections because of invalid pg_hba.conf rules: "
                    + errors.stream()
                            .limit(MAX_REPORTED_ERRORS)
                            .map(error -> location(error, before) + ": " + error.error())
                            .collect(Collectors.joining("; ")));
        }
    }

    /**
     * Returns the file and line number of an error, in the file that the rule came from.
     *
     * @param before the number of lines in the generated file before the user's first rule
     */
    private String location(HbaError error, int before) {
        if (error.file().isPresent()) {
            return error.file().get() + ":" + error.line();
        }
        return error.line() > before
                ? settings.userHba() + ":" + (error.line() - before)
                : files.hba() + ":" + error.line();
    }
}
