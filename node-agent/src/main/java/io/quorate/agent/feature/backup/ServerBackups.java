package io.quorate.agent.feature.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.feature.backup.engine.BackupInfo;
import io.quorate.agent.feature.backup.engine.BackupPlanValidation;
import io.quorate.agent.feature.backup.engine.BackupVerification;
import io.quorate.agent.feature.backup.engine.Dumps;
import io.quorate.agent.feature.backup.engine.Expiry;
import io.quorate.agent.feature.backup.engine.PgBackRest;
import io.quorate.agent.feature.backup.engine.RepositoryInspection;
import io.quorate.agent.feature.backup.engine.StanzaChanges;
import io.quorate.agent.feature.backup.engine.StanzaRecord;
import io.quorate.agent.feature.backup.engine.VerificationFailures;
import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.feature.backup.model.FailedVerification;
import io.quorate.agent.feature.backup.model.KnownBackups;
import io.quorate.agent.feature.backup.model.KnownBackups.Verification;
import io.quorate.agent.feature.backup.model.RepositoryContents;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.backup.model.StanzaMissing;
import io.quorate.agent.feature.backup.model.VerificationNotPossible;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.config.ArchivePlaceholder;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.health.KnownDamage;
import io.quorate.agent.postgres.progress.Checkpoints;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.common.InheritedBackups;
import io.quorate.common.Remark;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Takes backups and dumps of this node's server, and verifies backups by test restores. Every method blocks, and
 * exception messages are meant for the operator.
 */
public final class ServerBackups {
    private static final String TOPIC = "backups";
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Pattern VERIFICATION_RECORD = Pattern.compile("(\\S+) (-?[0-9]{1,19}) ([0-9]{1,12})\\s*");

    private final ServerContext context;
    private final StanzaChanges stanzas;
    private final Path verificationFile;
    private final Path peerVerificationFile;
    private final VerificationFailures ownFailure;
    private final VerificationFailures otherFailure;
    /** Serializes the inspections, so that the last result is the newest one. */
    private final Object inspecting = new Object();

    private volatile Optional<BackupInfo> lastInspected = Optional.empty();

    /** Creates the instance for the first repository and the dumps. */
    public ServerBackups(ServerContext context) {
        this(context, new StanzaChanges(context), "");
    }

    private ServerBackups(ServerContext context, StanzaChanges stanzas, String fileSuffix) {
        this.context = context;
        this.stanzas = stanzas;
        this.verificationFile = context.files().state().resolve("backup_proof" + fileSuffix + ".txt");
        this.peerVerificationFile =
                context.files().state().resolve("backup_verification_of_peer" + fileSuffix + ".txt");
        this.ownFailure = new VerificationFailures(context, "backup_verification_failure" + fileSuffix + ".txt");
        this.otherFailure =
                new VerificationFailures(context, "backup_verification_failure_of_peer" + fileSuffix + ".txt");
    }

    /** Returns a new instance for plans of the second repository, which keeps its own inspections and verifications. */
    public ServerBackups forSecondRepository() {
        return new ServerBackups(context, stanzas, "_repo2");
    }

    /** Receives the progress and the inspection results of a backup run. */
    public interface Watcher {
        /** Receives a progress message of the backup. */
        void phase(String text);

        /** Receives the result of the inspections before and after a backup. */
        default void inspected(RepositoryHealth health) {}
    }

    @FunctionalInterface
    private interface Work<T> {
        T run(Deadline deadline) throws IOException, SQLException, OperationFailed, InterruptedException;
    }

    /**
     * Runs the work, and converts its failures into IOException.
     *
     * @param limit how long the programs that the work runs may be idle
     */
    private static <T> T attempt(Duration limit, Work<T> work) throws IOException, InterruptedException {
        try {
            return work.run(Deadline.afterIdleProgram(limit));
        } catch (OperationFailed | SQLException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Works like {@link #attempt} for work that needs the repository, and fails early if that cannot be reached. */
    private <T> T withRepository(BackupPlan plan, Duration limit, Work<T> work)
            throws IOException, InterruptedException {
        return attempt(limit, deadline -> {
            new PgBackRest(context, plan).requireReachable();
            deadline.noteProgress();
            return work.run(deadline);
        });
    }

    /**
     * Returns the problems with the repository of these settings on this node. Only a new location is tested, so that an
     * unavailable repository does not block other changes.
     */
    public List<String> obstacles(PostgresSettings wanted, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Map<String, String> before = context.shared().recorded().settings().parameters();
        List<BackupPlan> plans = BackupPlan.atNewLocations(before, wanted.parameters());
        for (BackupPlan plan : plans) {
            BackupPlanValidation validation = new BackupPlanValidation(context, plan);
            Optional<String> found = validation.obstacle(before, deadline);
            if (found.isEmpty()) {
                found = validation.sourceConflict(wanted.parameters(), deadline);
            }
            if (found.isPresent()) {
                return List.of((plan.repo2Full().isPresent() ? plan.repoName() + ": " : "") + found.get());
            }
        }
        for (BackupPlan plan : plans) {
            new BackupPlanValidation(context, plan).permitNewStanza(before, wanted.parameters(), deadline);
        }
        return List.of();
    }

    /** Returns the problems with the dump directory of these settings on this node, if it has changed. */
    public List<String> dumpObstacles(PostgresSettings wanted, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Map<String, String> before = context.shared().recorded().settings().parameters();
        List<String> found = new ArrayList<>();
        Optional<String> dumps = DumpPlan.of(wanted.parameters()).map(DumpPlan::directory);
        if (dumps.isPresent() && !dumps.get().equals(before.get(DumpPlan.DIRECTORY))) {
            BackupPlanValidation.unwritable(context, dumps.get(), deadline).ifPresent(found::add);
            new Dumps(context, DumpPlan.of(wanted.parameters()).orElseThrow()).forgetDirectory();
        }
        return found;
    }

    /**
     * Lists the backups in the repository.
     *
     * @throws StanzaMissing if the stanza does not exist and is not about to be created
     */
    public KnownBackups list(BackupPlan plan, Duration limit) throws IOException, InterruptedException {
        return withRepository(plan, limit, deadline -> {
            PgBackRest tool = new PgBackRest(context, plan);
            boolean isNew = new StanzaRecord(context, plan).mayCreate(Instant.now());
            BackupInfo info = withInspectedDamage(isNew ? tool.info(deadline) : tool.infoOfExistingStanza(deadline));
            Map<String, String> damage = new HashMap<>();
            info.labels().forEach(label -> info.damage(label).ifPresent(kind -> damage.put(label, kind.description())));
            Optional<Verification> verified = lastVerification()
                    .filter(verification -> info.hasStanza() && info.contents().hasValid(verification.label()));
            return new KnownBackups(
                    info.backups(),
                    verified,
                    damage,
                    tool.externalHost(deadline),
                    plan.repo() == 1 ? List.of() : tool.secondRepositoryWarnings(deadline));
        });
    }

    /** Adds the damage that only a listing of all files reveals. Such a listing would take too long for an interactive command. */
    private BackupInfo withInspectedDamage(BackupInfo info) {
        BackupInfo all = info;
        for (BackupInfo.Damage damage : List.of(BackupInfo.Damage.MISSING_FILES, BackupInfo.Damage.MISSING_WAL)) {
            all = all.with(
                    damage, lastInspected.map(last -> last.labelsWith(damage)).orElse(List.of()));
        }
        return all;
    }

    /**
     * Creates the stanza on an operator's explicit request, and abandons the backups of a lost repository. Returns what
     * was done.
     */
    public String createStanza(BackupPlan plan, Duration limit) throws IOException, InterruptedException {
        return attempt(limit, deadline -> {
            synchronized (inspecting) {
                return stanzas.createOnRequest(plan, deadline);
            }
        });
    }

    /** Records that this node or another one has seen the stanza with this newest backup. Does not access the repository. */
    public void noteStanza(BackupPlan plan, Optional<String> newestBackup) throws IOException {
        new StanzaRecord(context, plan).noteExisting(newestBackup, Instant.now());
    }

    /** Stops reporting a backup that has disappeared. Does not access the repository. */
    public void forgetLostBackup(BackupPlan plan) throws IOException {
        new StanzaRecord(context, plan).forgetLostBackup();
    }

    /**
     * Returns what a standby sees in the repository; empty while the primary has yet to create a new stanza.
     *
     * @throws StanzaMissing if the stanza should exist
     */
    public Optional<RepositoryContents> contents(BackupPlan plan, Duration limit)
            throws IOException, InterruptedException {
        lastInspected = Optional.empty();
        new StanzaRecord(context, plan).renewUntilPromotion(Instant.now());
        return withRepository(plan, limit, deadline -> {
            boolean isNew = new StanzaRecord(context, plan).mayCreate(Instant.now());
            PgBackRest tool = new PgBackRest(context, plan);
            BackupInfo info = isNew ? tool.info(deadline) : tool.infoOfExistingStanza(deadline);
            if (!info.hasStanza()) {
                return Optional.empty();
            }
            noteStanza(plan, info.contents().newestValidLabel(Instant.now()));
            return Optional.of(info.contents());
        });
    }

    /**
     * Prepares the stanza for the primary's WAL and inspects the repository. Creates the stanza only if {@code backup setup} has just
     * introduced it.
     *
     * @param earlier identifiers of the database systems that the cluster had before, unsigned
     * @throws StanzaMissing if the stanza should exist
     */
    public void inspect(BackupPlan plan, Set<Long> earlier, Consumer<RepositoryHealth> result, Duration limit)
            throws IOException, InterruptedException {
        RepositoryInspection.Result _ =
                withRepository(plan, limit, deadline -> inspect(plan, earlier, result, deadline));
    }

    private RepositoryInspection.Result inspect(
            BackupPlan plan, Set<Long> earlier, Consumer<RepositoryHealth> result, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        synchronized (inspecting) {
            // Another inspection of a slow repository may have held the lock for longer than the limit.
            deadline.noteProgress();
            PgBackRest tool = new PgBackRest(context, plan);
            stanzas.makeReady(plan, earlier, deadline);
            RepositoryInspection.Result found = new RepositoryInspection(context, plan, tool, verifiedLabels())
                    .run(newest -> canRecoverToPresent(tool, newest, deadline), isArchiveModeOff(deadline), deadline);
            lastInspected = Optional.of(found.info());
            result.accept(found.health());
            return found;
        }
    }

    private boolean isArchiveModeOff(Deadline deadline) {
        try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
            return session.text("SHOW archive_mode").equals("off");
        } catch (SQLException unreachable) {
            // The health check reports a server that accepts no session, and the next inspection asks again.
            return false;
        }
    }

    /**
     * Inspects the repository, takes a backup and expires old ones. Called on the primary.
     *
     * @param earlier the unsigned identifiers of the database systems that the cluster had before
     * @param type full, diff or incr; empty for whichever backup is due, if any
     * @return a message that describes the new backup; empty if none was due
     * @throws IOException if the backup fails, or was taken but is damaged
     */
    public Optional<String> runBackup(
            BackupPlan plan, Set<Long> earlier, Optional<String> type, Watcher watcher, Duration limit)
            throws IOException, InterruptedException {
        return withRepository(plan, limit, deadline -> {
            RepositoryInspection.Result before = inspect(plan, earlier, watcher::inspected, deadline);
            Optional<String> host = before.health().externalHost();
            if (host.isPresent() && type.isPresent()) {
                throw new OperationNotStarted("cannot start a backup on repository host " + host.get()
                        + ", because pgBackRest's TLS server accepts no commands. Run 'pgbackrest --stanza="
                        + plan.stanza() + (plan.repo() == 1 ? "" : " " + plan.repoOption()) + " --type=" + type.get()
                        + " backup' on that host");
            }
            Optional<String> due =
                    type.or(() -> before.health().dueBackup(plan, Instant.now(), ZoneId.systemDefault()));
            if (due.isEmpty()) {
                return Optional.empty();
            }
            requireBackupPossible(deadline);
            // pgBackRest refuses to back up a server whose pg_control still names the previous timeline.
            Checkpoints.awaitFirstAfterPromotion(context, deadline, watcher::phase);
            PgBackRest tool = new PgBackRest(context, plan);
            stanzas.awaitIdle(deadline);
            boolean isFromStandby = tool.backUp(
                    before.info().needsFullBackup() ? StoredBackup.FULL : due.get(), watcher::phase, deadline);
            RepositoryInspection.Result after = inspect(plan, earlier, watcher::inspected, deadline);
            StoredBackup made = after.info()
                    .newest()
                    .filter(newest -> !before.info().labels().contains(newest.label()))
                    .orElseThrow(() -> new OperationFailed("the new backup was not found in the repository"));
            if (made.isDamaged()) {
                throw new OperationFailed(
                        "the new backup is damaged: " + after.health().damage().orElse(made.label())
                                + ". It does not count for retention, and older backups were kept");
            }
            String done =
                    "created backup " + made.label() + plan.whereStored() + (isFromStandby ? " from a standby" : "");
            if (!new KnownDamage(context).issues().isEmpty()) {
                return Optional.of(done + "; no backup expires while the primary has damaged table or index files");
            }
            if (isExpirySuspended(made.system())) {
                return Optional.of(done + "; no backup expires until a verification succeeds");
            }
            if (InheritedBackups.keepsBackups(
                    context.shared().recorded().settings().parameters(), plan.stanza())) {
                return Optional.of(done + "; no backup expires until you run 'clusterctl backup setup --take-over'");
            }
            List<String> exceptions = new Expiry(tool, plan, after.info(), verifiedLabels(), Instant.now())
                    .run(plan::freeBytes, deadline);
            if (!tool.info(deadline).labels().equals(after.info().labels())) {
                RepositoryInspection.Result _ = inspect(plan, earlier, watcher::inspected, deadline);
            }
            return Optional.of(done + (exceptions.isEmpty() ? "" : "; " + String.join("; ", exceptions)));
        });
    }

    private boolean isExpirySuspended(long system) throws IOException {
        return Stream.concat(ownFailure.read().stream(), otherFailure.read().stream())
                .anyMatch(failure -> failure.system() == system && failure.suspendsExpiry());
    }

    /**
     * Returns true if the current state can be recovered from the backup. That is not so if the backup is on an
     * abandoned timeline, precedes a gap in the archive, or lacks a tablespace, because creating a tablespace is not
     * replayed next to live data.
     */
    private boolean canRecoverToPresent(PgBackRest tool, StoredBackup newest, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        TimelineHistory own = context.history().newest().orElseGet(TimelineHistory::first);
        boolean isAbandoned = !RepositoryInspection.isOnHistory(newest, own);
        long gap = Math.min(gap(), own.timeline().number());
        boolean isBeforeGap =
                newest.walEnd().filter(end -> end.timeline().number() < gap).isPresent();
        List<String> tablespaces = tablespaces();
        return !isAbandoned
                && !isBeforeGap
                && (tablespaces.isEmpty()
                        || tool.tablespaces(newest, deadline).keySet().containsAll(tablespaces));
    }

    /** Returns the timeline that follows the last gap in the archive, or 0 if there is no gap. */
    private long gap() throws IOException {
        return StateFile.ignoreIfDamaged(context.files().archiveGap(), ISO_8859_1, ServerBackups::parseGap)
                .orElse(0L);
    }

    private static Optional<Long> parseGap(String text) {
        return Optional.of(text.strip())
                .filter(number -> number.matches("[0-9]{1,10}"))
                .map(Long::parseLong);
    }

    /** Returns the OIDs of the tablespaces outside the data directory. */
    private List<String> tablespaces() throws IOException {
        try (Stream<Path> links = Files.list(context.files().data().resolve("pg_tblspc"))) {
            return links.filter(Files::isSymbolicLink)
                    .map(link -> String.valueOf(link.getFileName()))
                    .sorted()
                    .toList();
        } catch (NoSuchFileException noDataDirectory) {
            return List.of();
        }
    }

    private void requireBackupPossible(Deadline deadline) throws SQLException, OperationNotStarted {
        try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
            if (session.text("SHOW archive_mode").equals("off")) {
                throw new OperationNotStarted("archive_mode is off; enabling it takes effect only after a restart");
            }
            if (ArchivePlaceholder.isCommand(session.text("SHOW archive_command"))) {
                throw new OperationNotStarted("the archive_command of the backups is not in effect yet");
            }
            // pgBackRest does not escape the name in its manifest. It reports success and cannot read the manifest.
            String oid = session.text(
                    "SELECT COALESCE(min(oid::text), '') FROM pg_database WHERE strpos(datname, chr(10)) > 0");
            if (!oid.isEmpty()) {
                throw new OperationNotStarted("the name of the database with OID " + oid
                        + " contains a line break, and pgBackRest could not restore the backup: rename the database");
            }
        }
    }

    /**
     * Returns a value that changes whenever a backup may have become due or possible for a reason other than time. Does
     * not wait for the server.
     */
    public String scheduleFingerprint() throws IOException {
        return context.processes().postmaster() + " " + gap() + " " + tablespaces();
    }

    ArchiveAlarm newArchiveAlarm() {
        return new ArchiveAlarm(context);
    }

    /**
     * Verifies the newest backup by a test restore. Returns a message that describes what was verified.
     *
     * @throws VerificationNotPossible if the backup could not be examined; that is not stored as a failure
     */
    public String verify(BackupPlan plan, Consumer<String> phases, Duration limit)
            throws IOException, InterruptedException {
        return attempt(limit, deadline -> {
            BackupVerification.Result result;
            try {
                result = new BackupVerification(context).run(plan, phases, limit, deadline);
            } catch (VerificationNotPossible notFailed) {
                throw notFailed;
            } catch (IOException | OperationFailed e) {
                // A cancellation makes file I/O fail, which says nothing about the backup.
                if (!Thread.currentThread().isInterrupted()) {
                    recordFailure(e);
                }
                throw e;
            }
            StoredBackup backup = result.backup();
            store(verificationFile, new Verification(backup.label(), backup.system(), Instant.now()));
            ownFailure.write(Optional.empty());
            otherFailure.write(Optional.empty());
            return "verified backup " + backup.label() + plan.whereStored()
                    + ": restored it with all subsequent WAL, and " + result.what();
        });
    }

    /**
     * Stores a failed verification. A verification that did not begin says nothing about the backup, so it neither
     * suspends expiry nor resumes it.
     */
    private void recordFailure(Exception cause) {
        try {
            Optional<Long> system = DataDirectoryProbe.systemIdentifier(context.files());
            if (system.isPresent()) {
                boolean hasBegun = !(cause instanceof OperationNotStarted);
                ownFailure.write(Optional.of(new FailedVerification(
                        context.settings().node().toString(),
                        system.get(),
                        Instant.now(),
                        hasBegun || isExpirySuspended(system.get()),
                        String.valueOf(cause.getMessage()))));
            }
        } catch (IOException notStored) {
            cause.addSuppressed(notStored);
        }
    }

    /** Returns the last verification on this node, if it failed. */
    public Optional<FailedVerification> ownFailedVerification() throws IOException {
        return ownFailure.read();
    }

    public void forgetOwnFailedVerification() throws IOException {
        ownFailure.write(Optional.empty());
    }

    /** Returns the failed verification that another node has reported. */
    public Optional<FailedVerification> failedVerificationOfPeer() throws IOException {
        return otherFailure.read();
    }

    public void storeFailedVerificationOfPeer(Optional<FailedVerification> failure) throws IOException {
        otherFailure.write(failure);
    }

    /** Removes the listings of the repository that a killed agent has left. Must not run while the repository is inspected. */
    public void removeLeftoverListings() throws IOException {
        PgBackRest.removeLeftoverOutput(context);
    }

    /** Returns true if a verification is in progress, or was when an agent exited. */
    public boolean hasLeftoverVerification() {
        return new BackupVerification(context).hasLeftovers();
    }

    /**
     * Stops and removes what an earlier agent's verification has left behind. Must not be called while a verification
     * is in progress.
     */
    public void cleanUpVerification() throws IOException, InterruptedException {
        new BackupVerification(context).cleanUp();
    }

    /** Returns the last successful verification on this node, or empty if there is none. */
    public Optional<Verification> lastVerification() throws IOException {
        return read(verificationFile);
    }

    /**
     * Stores a verification that another node reports, unless a later one is known. Its backup must also be kept after
     * that node is lost or rebuilt.
     */
    public synchronized void noteVerificationOfPeer(Verification reported, Instant now) throws IOException {
        boolean isKnown = read(peerVerificationFile)
                .filter(stored -> stored.label().equals(reported.label())
                        || (stored.at().isAfter(reported.at()) && !stored.at().isAfter(now)))
                .isPresent();
        if (!isKnown) {
            store(peerVerificationFile, reported);
        }
    }

    /** Returns the labels of the last backups that this node and the other nodes have verified. */
    Set<String> verifiedLabels() throws IOException {
        return Stream.concat(lastVerification().stream(), read(peerVerificationFile).stream())
                .map(Verification::label)
                .collect(Collectors.toSet());
    }

    private void store(Path file, Verification verification) throws IOException {
        context.writer()
                .write(
                        file,
                        verification.label() + " " + verification.system() + " "
                                + verification.at().getEpochSecond() + "\n");
    }

    private static Optional<Verification> read(Path file) throws IOException {
        return StateFile.ignoreIfDamaged(file, ISO_8859_1, ServerBackups::parseVerification);
    }

    private static Optional<Verification> parseVerification(String text) {
        Matcher words = VERIFICATION_RECORD.matcher(text);
        return words.matches()
                ? Optional.of(new Verification(
                        words.group(1),
                        new BigInteger(words.group(2)).longValue(),
                        Instant.ofEpochSecond(Long.parseLong(words.group(3)))))
                : Optional.empty();
    }

    /** Returns the start time of the newest dump, or empty if there is none. */
    public Optional<Instant> lastDump(DumpPlan plan, Instant now) throws IOException {
        return new Dumps(context, plan).last(now);
    }

    /** See {@link Dumps#omissions}. */
    public List<String> dumpOmissions(DumpPlan plan, Instant now) throws IOException {
        return new Dumps(context, plan).omissions(now);
    }

    /** See {@link Dumps#isDirectoryRemembered}. */
    public boolean remembersDumpDirectory(DumpPlan plan) throws IOException {
        return new Dumps(context, plan).isDirectoryRemembered();
    }

    /** See {@link Dumps#rememberDirectory}. */
    public void rememberDumpDirectory(DumpPlan plan) throws IOException {
        new Dumps(context, plan).rememberDirectory();
    }

    /** Dumps all databases. Called on the primary. Returns a message that describes the dump. */
    public String dump(DumpPlan plan, Instant now, Duration limit) throws IOException, InterruptedException {
        return attempt(limit, deadline -> "dumped all databases into " + new Dumps(context, plan).make(now, deadline));
    }

    /** Publishes the backup state, problems and notes in the status, until the next report. */
    public void report(BackupReport report, List<Remark> problems, List<Remark> notes) {
        context.problems().note(TOPIC, notes);
        context.problems().backups(report);
        context.problems().report(TOPIC, problems);
    }
}
