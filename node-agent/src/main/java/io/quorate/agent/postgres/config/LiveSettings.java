package io.quorate.agent.postgres.config;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.LockFile;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyName;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.LegacyText;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * What is changed while the server runs, by files and a reload: the upstream, the epoch, what commits wait for, and who may connect.
 * Every start begins with {@link #reset}, so what it opens need not outlive a loss of power.
 */
public final class LiveSettings {
    private static final String RELOAD_SETTING = "quorate.reload";
    private static final Duration RELOAD = Duration.ofSeconds(5);
    private static final Duration RELOAD_UNDER_LOAD = Duration.ofMinutes(1);
    private static final Duration POLL = Duration.ofMillis(2);
    private static final int MOST_MISTAKES = 3;

    /**
     * A line in the file of the list: the server waits for those whom the list names, since its start or a checkpoint after it began to.
     * It stands in a start's file and is lost with an empty list.
     */
    private static final String WAITING_IS_ON = LegacyText.SYNCHRONOUS_COMMIT_MARKER;

    private final ServerConfig settings;
    private final ServerFiles files;
    private final UserFiles userFiles;
    private final DurableFiles writer;
    private final PromiseFile promise;

    LiveSettings(ServerConfig settings, ServerFiles files, UserFiles userFiles, DurableFiles writer) {
        this.settings = settings;
        this.files = files;
        this.userFiles = userFiles;
        this.writer = writer;
        this.promise = new PromiseFile(files.promise(), writer);
    }

    /** Before a start: no upstream, nothing is acknowledged, clients refused. The epoch stays. */
    void reset() throws IOException, OperationFailed {
        cutUpstream();
        writeStandbys(SyncList.blocked(), true);
        writeEpoch(EpochSetting.lastIn(files.epoch()));
        writeAdmission(false);
        writer.writeForThisRun(files.reload(), ConfigText.setting(RELOAD_SETTING, "start"));
    }

    public PromiseFile promise() {
        return promise;
    }

    /**
     * True when something has changed and has to be reloaded. That there is no upstream is a promise, on which a choice may rest: it
     * outlives a loss of power.
     */
    public boolean cutUpstream() throws IOException {
        return writer.writeChanged(files.upstream(), UpstreamConfig.none());
    }

    /** Streams as a standby of the upstream's epoch. True when something has changed and has to be reloaded. */
    public boolean writeUpstream(Upstream upstream) throws IOException, OperationFailed {
        return writeUpstream(upstream, new StandbyName(settings.node(), upstream.epoch()).toString());
    }

    /** Streams without being waited for. True when something has changed and has to be reloaded. */
    public boolean writeCopying(Upstream upstream) throws IOException, OperationFailed {
        return writeUpstream(upstream, StandbyName.ofCopy(settings.node()));
    }

    private boolean writeUpstream(Upstream upstream, String name) throws IOException, OperationFailed {
        promise.requireAllowed(upstream);
        boolean isOtherEpoch = writeEpoch(upstream.epoch());
        String text = UpstreamConfig.streaming(settings.node(), name, upstream, files.passwords());
        return writer.writeChangedForThisRun(files.upstream(), text) || isOtherEpoch;
    }

    /** Outlives everything: it is what the server says of itself after the next start. */
    public boolean writeEpoch(Epoch epoch) throws IOException {
        return writer.writeChanged(files.epoch(), EpochSetting.text(epoch));
    }

    /** True when something has changed and has to be reloaded. That waiting is on stays so, if the list is not empty. */
    public synchronized boolean writeStandbys(String list) throws IOException {
        return writeStandbys(list, isWaitingOn());
    }

    /** @param isWaitingOn known by other means than the file */
    public synchronized boolean writeStandbys(String list, boolean isWaitingOn) throws IOException {
        String setting = ConfigText.setting("synchronous_standby_names", list);
        String text = isWaitingOn && !list.isEmpty() ? setting + WAITING_IS_ON : setting;
        return writer.writeChangedForThisRun(files.standbys(), text);
    }

    /** Another list was in force past this file: whoever promotes the server has to see anew that commits wait. */
    synchronized void doubtWaiting() throws IOException {
        if (isWaitingOn()) {
            String text = Files.readString(files.standbys());
            writer.writeForThisRun(files.standbys(), text.substring(0, text.length() - WAITING_IS_ON.length()));
        }
    }

    /** Commits have waited for those in the list ever since it was last empty, if it was since the start. */
    public boolean isWaitingOn() throws IOException {
        return Files.exists(files.standbys())
                && new String(Files.readAllBytes(files.standbys()), StandardCharsets.ISO_8859_1)
                        .endsWith(WAITING_IS_ON);
    }

    /** Settings that the user's file may not make too little of; empty for none. */
    synchronized String floors() throws IOException {
        return Files.exists(files.floors()) ? Files.readString(files.floors()) : "";
    }

    /** True when they have changed and have to be reloaded. */
    synchronized boolean writeFloors(String text) throws IOException {
        return writer.writeChanged(files.floors(), text);
    }

    /** True when something has changed and has to be reloaded. */
    public synchronized boolean writeAdmission(boolean isOpen) throws IOException, OperationFailed {
        String hba = isOpen ? HbaText.open(sharedLines(), userFiles.hbaLines()) : HbaText.closed();
        boolean hasChanged = writer.writeChangedForThisRun(files.hba(), RawText.bytes(hba));
        return writer.writeChangedForThisRun(files.admission(), HbaText.admission(isOpen)) || hasChanged;
    }

    /** Takes the user's pg_hba lines over for a reload that follows. Where they cannot be read the old ones stay, and it fails. */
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

    /** Whoever is let in now, by the lines as they are now. True when something has changed and has to be reloaded. */
    public synchronized boolean refreshAdmission() throws IOException, OperationFailed {
        return writeAdmission(isAdmissionOpen());
    }

    /** What the server was last told. */
    public boolean isAdmissionOpen() throws IOException {
        return Files.exists(files.admission())
                && RawText.read(files.admission()).equals(HbaText.admission(true));
    }

    /** From whom the server was last told to stream. */
    public Optional<NodeId> upstream() throws IOException {
        return Files.exists(files.upstream())
                ? UpstreamConfig.upstreamIn(RawText.read(files.upstream()))
                : Optional.empty();
    }

    /**
     * Puts another text, raw as this one, in its place in pg_hba.conf, if it still stands there; the server does not read it before a
     * reload.
     */
    public synchronized boolean replaceHba(String expected, String next) throws IOException {
        if (!RawText.read(files.hba()).equals(expected)) {
            return false;
        }
        writer.writeForThisRun(files.hba(), RawText.bytes(next));
        return true;
    }

    private String sharedLines() throws IOException {
        return Files.exists(files.clients()) ? RawText.read(files.clients()) : "";
    }

    /**
     * Writes parameters that override the configured ones until the next start or {@link #reload}, so they do not outlast an agent that was
     * killed. An empty text removes them. The first line of the file is the value that a concurrent reload waits for.
     */
    public synchronized void writeTemporary(String parameters) throws IOException {
        String before = Files.readString(files.reload());
        String text = before.lines().findFirst().orElse("") + "\n" + parameters;
        if (text.length() == before.length()) {
            // Replacing a file makes ext4 write it to the disk, which waits behind the checkpoint that is to be slowed
            // down.
            Files.writeString(files.reload(), text, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
        } else {
            writer.writeForThisRun(files.reload(), text);
        }
    }

    /**
     * Makes the server read its files again, and waits until it has: the session sees a value that was written for this reload.
     * A setting that cannot be read makes PostgreSQL refuse the whole reload, and fails the operation.
     */
    public void reload(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        String token = UUID.randomUUID().toString();
        synchronized (this) {
            writer.writeForThisRun(files.reload(), ConfigText.setting(RELOAD_SETTING, token));
        }
        session.execute("SELECT pg_reload_conf()");
        Deadline longest = deadline.atMost(RELOAD_UNDER_LOAD);
        Deadline limit = longest.atMost(RELOAD);
        while (!token.equals(session.text("SELECT current_setting('" + RELOAD_SETTING + "')"))) {
            if (isPostmasterBusy()) {
                limit = longest.atMost(RELOAD);
            }
            if (limit.hasPassed()) {
                throw new OperationFailed("PostgreSQL did not take over the changed configuration: "
                        + SettingMistakes.of(session).stream()
                                .limit(MOST_MISTAKES)
                                .collect(Collectors.joining("; ")));
            }
            Thread.sleep(POLL.toMillis());
        }
    }

    /** Returns whether the postmaster runs, or waits for a processor or a disk. It may then not have handled the reload signal yet. */
    private boolean isPostmasterBusy() throws IOException {
        return LockFile.read(files.data())
                .flatMap(LockFile::pid)
                .flatMap(ProcessStatus::of)
                .filter(status -> status.state() == 'R' || status.state() == 'D')
                .isPresent();
    }

    /** Fails if PostgreSQL cannot read the user's pg_hba lines: it then goes on with the old ones. */
    public void requireReadableHba(ServerSession session) throws IOException, SQLException, OperationFailed {
        List<HbaMistake> mistakes = HbaMistake.all(session);
        if (!mistakes.isEmpty()) {
            int before = HbaText.linesBeforeUsers(RawText.read(files.hba()));
            throw new OperationFailed("clients cannot be admitted: "
                    + mistakes.stream()
                            .limit(MOST_MISTAKES)
                            .map(mistake -> place(mistake, before) + ": " + mistake.error())
                            .collect(Collectors.joining("; ")));
        }
    }

    /** @param before lines of the agent's file before the user's first */
    private String place(HbaMistake mistake, int before) {
        if (mistake.file().isPresent()) {
            return mistake.file().get() + ":" + mistake.line();
        }
        return mistake.line() > before
                ? settings.userHba() + ":" + (mistake.line() - before)
                : files.hba() + ":" + mistake.line();
    }
}
