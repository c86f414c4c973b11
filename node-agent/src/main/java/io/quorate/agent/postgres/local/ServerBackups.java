package io.quorate.agent.postgres.local;

import io.quorate.agent.observation.BackupReport;
import io.quorate.agent.postgres.BackupPlan;
import io.quorate.agent.postgres.DumpPlan;
import io.quorate.agent.postgres.KnownBackups;
import io.quorate.agent.postgres.KnownBackups.Proof;
import io.quorate.agent.postgres.StoredBackup;
import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.NotBegun;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.access.TimelineHistory;
import io.quorate.agent.postgres.access.WalSegments;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.restore.BackupInfo;
import io.quorate.agent.postgres.restore.BackupProof;
import io.quorate.agent.postgres.restore.BackupTrial;
import io.quorate.agent.postgres.restore.Dumps;
import io.quorate.agent.postgres.restore.PgBackRest;
import io.quorate.agent.process.RawText;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Backups and dumps of this node's server, and trials to restore them. Every method blocks; failures are for people. */
public final class ServerBackups {
    private static final String TOPIC = "backups";
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Pattern PROOF = Pattern.compile("(\\S+) (-?[0-9]{1,19}) ([0-9]{1,12})\\s*");

    private final ServerContext on;

    ServerBackups(ServerContext on) {
        this.on = on;
    }

    /** Is told how a look at the repository goes. */
    public interface Watcher {
        /** How far a backup is, for people. */
        void phase(String words);

        /** The backups of the present data, oldest first: before one is made, and after it. */
        void seen(List<StoredBackup> present);
    }

    @FunctionalInterface
    private interface Work<T> {
        T run(Deadline deadline) throws IOException, SQLException, OperationFailed, InterruptedException;
    }

    /** @param limit how long the programs that the work runs may be idle */
    private static <T> T attempt(Duration limit, Work<T> work) throws IOException, InterruptedException {
        try {
            return work.run(Deadline.afterIdleProgram(limit));
        } catch (OperationFailed | SQLException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** What speaks against these settings here. Only what changes is tried: a repository that is away holds no other change up. */
    List<String> obstacles(PostgresSettings wanted, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Map<String, String> before = on.shared().recorded().settings().parameters();
        List<String> found = new ArrayList<>();
        Optional<BackupPlan> plan = BackupPlan.of(wanted.parameters());
        if (plan.isPresent() && !plan.get().isKeptAsIn(before)) {
            new BackupTrial(on, plan.get()).obstacle(deadline).ifPresent(found::add);
        }
        Optional<String> dumps = DumpPlan.of(wanted.parameters()).map(DumpPlan::directory);
        if (dumps.isPresent() && !dumps.get().equals(before.get(DumpPlan.DIRECTORY))) {
            BackupTrial.unwritable(on, dumps.get(), deadline).ifPresent(found::add);
        }
        return found;
    }

    public KnownBackups list(BackupPlan plan, Duration limit) throws IOException, InterruptedException {
        return attempt(
                limit,
                deadline ->
                        new KnownBackups(new PgBackRest(on, plan).info(deadline).backups(), lastProof()));
    }

    /**
     * On the primary: has the repository take its WAL, and makes a backup.
     *
     * @param earlier identifiers of the database systems that the cluster had before, unsigned
     * @param type full, diff or incr; empty for the one that is due, if any
     * @return what was made, for people; empty when nothing was due
     */
    public Optional<String> keep(
            BackupPlan plan, Set<Long> earlier, Optional<String> type, Watcher watcher, Duration limit)
            throws IOException, InterruptedException {
        return attempt(limit, deadline -> {
            PgBackRest tool = new PgBackRest(on, plan);
            BackupInfo before = tool.makeReady(earlier, deadline);
            watcher.seen(before.present());
            Optional<String> due = type.or(() -> plan.due(before.present(), Instant.now(), ZoneId.systemDefault()));
            if (due.isEmpty() && leadsToPresent(tool, before.newest().orElseThrow(), deadline)) {
                return Optional.empty();
            }
            requireArchiver(deadline);
            boolean isOfStandby = tool.backUp(due.orElse(BackupPlan.INCREMENTAL), before, watcher::phase, deadline);
            BackupInfo after = tool.info(deadline);
            StoredBackup made = after.newest()
                    .orElseThrow(() -> new OperationFailed("the backup that was made is not in the repository"));
            watcher.seen(after.present());
            return Optional.of("made the backup " + made.label() + (isOfStandby ? " from a standby" : ""));
        });
    }

    /** Not so if it is of WAL that was given up, lies before a gap in the archive, or lacks a tablespace: making one is not replayed beside living data. */
    private boolean leadsToPresent(PgBackRest tool, StoredBackup newest, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        TimelineHistory own = on.history().newest().orElseGet(TimelineHistory::first);
        boolean isGivenUp = newest.walEnd()
                .filter(end -> !own.timeline().equals(end.timeline()))
                .filter(end -> own.forks().stream()
                        .noneMatch(fork -> fork.timeline().equals(end.timeline())
                                && !end.lsn().isAfter(fork.lsn())))
                .isPresent();
        long gap = Math.min(gap(), own.timeline().number());
        boolean isBeforeGap =
                newest.walEnd().filter(end -> end.timeline().number() < gap).isPresent();
        List<String> tablespaces = tablespaces();
        return !isGivenUp
                && !isBeforeGap
                && (tablespaces.isEmpty()
                        || tool.tablespaces(newest, deadline).keySet().containsAll(tablespaces));
    }

    /** The timeline that follows the last one; 0 for none. */
    private long gap() throws IOException {
        String text = Files.exists(on.files().archiveGap())
                ? RawText.read(on.files().archiveGap()).strip()
                : "";
        return text.matches("[0-9]{1,10}") ? Long.parseLong(text) : 0;
    }

    /** OIDs of those that lie outside of the data directory. */
    private List<String> tablespaces() throws IOException {
        try (Stream<Path> links = Files.list(on.files().data().resolve("pg_tblspc"))) {
            return links.filter(Files::isSymbolicLink)
                    .map(link -> String.valueOf(link.getFileName()))
                    .sorted()
                    .toList();
        }
    }

    private void requireArchiver(Deadline deadline) throws SQLException, NotBegun {
        try (ServerSession session = on.sessions().open(deadline.atMost(CONNECT))) {
            if (session.text("SHOW archive_mode").equals("off")) {
                throw new NotBegun("archive_mode is on only after a restart");
            }
        }
    }

    /** Changes when a backup may have become due, or possible, whatever the time is. Waits for no server. */
    public String circumstances() throws IOException {
        return on.processes().postmaster() + " " + gap() + " " + tablespaces();
    }

    /** The file that the archiver is at; empty when none waits. Waits for no server. */
    public Optional<String> firstUnarchived() throws IOException {
        return new WalSegments(on.files().wal()).unarchived().stream().findFirst();
    }

    /** Restores the newest backup for a trial. Returns what was proved, for people. */
    public String prove(BackupPlan plan, Consumer<String> phases, Duration limit)
            throws IOException, InterruptedException {
        return attempt(limit, deadline -> {
            BackupProof.Result proved = new BackupProof(on).run(plan, phases, deadline);
            StoredBackup backup = proved.backup();
            on.writer()
                    .write(
                            proofFile(),
                            backup.label() + " " + backup.system() + " "
                                    + Instant.now().getEpochSecond() + "\n");
            return "proved the backup " + backup.label() + ": restored it with all WAL that follows, and "
                    + proved.what();
        });
    }

    /** One is under way, or was when an agent ended. */
    public boolean isProofLeft() {
        return new BackupProof(on).isLeft();
    }

    /** Ends and removes what the proof of an earlier agent has left. Not while one is under way. */
    public void tidy() throws IOException, InterruptedException {
        new BackupProof(on).tidy();
    }

    /** Empty when this node has proved none. */
    public Optional<Proof> lastProof() throws IOException {
        Matcher words = PROOF.matcher(Files.exists(proofFile()) ? RawText.read(proofFile()) : "");
        return words.matches()
                ? Optional.of(new Proof(
                        words.group(1),
                        new BigInteger(words.group(2)).longValue(),
                        Instant.ofEpochSecond(Long.parseLong(words.group(3)))))
                : Optional.empty();
    }

    private Path proofFile() {
        return on.files().state().resolve("backup_proof.txt");
    }

    /** When the newest dump was begun; empty when there is none. */
    public Optional<Instant> lastDump(DumpPlan plan, Instant now) throws IOException {
        return new Dumps(on, plan).last(now);
    }

    /** On the primary. Returns what was made, for people. */
    public String dump(DumpPlan plan, Instant now, Duration limit) throws IOException, InterruptedException {
        return attempt(limit, deadline -> "dumped all databases into " + new Dumps(on, plan).make(now, deadline));
    }

    /** What people see in the status, until the next one. */
    public void report(BackupReport report, List<String> problems) {
        on.problems().backups(report);
        on.problems().report(TOPIC, problems);
    }
}
