package io.quorate.agent.postgres.restore;

import io.quorate.agent.postgres.BackupPlan;
import io.quorate.agent.postgres.StoredBackup;
import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.NotBegun;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.process.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Makes, keeps and restores backups. What pgBackRest's own file on this host says holds as well, such as the keys of a repository, but for what
 * is given here.
 */
public final class PgBackRest {
    /** For a restore beside living data: whatever pgBackRest's own file says, no link of the backup leads into those. */
    public static final List<String> OWN_PLACES_ONLY = List.of("--no-link-all", "--reset-link-map");

    static final String PROGRAM = "pgbackrest";

    private static final Duration QUESTION = Duration.ofMinutes(1);
    /** Its exit code when it finds no server that it needs. */
    private static final int NO_SERVER = 56;

    private final ServerContext on;
    private final BackupPlan plan;

    public PgBackRest(ServerContext on, BackupPlan plan) {
        this.on = on;
        this.plan = plan;
    }

    /** What the repository has. */
    public BackupInfo info(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        return info(List.of(), deadline);
    }

    /** Places by OID. */
    public Map<String, String> tablespaces(StoredBackup backup, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        return info(List.of("--set=" + backup.label()), deadline).tablespaces();
    }

    private BackupInfo info(List<String> more, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        // A program's output is kept for messages only, and this may be long. Each thread may ask.
        Path answer = on.files().state().resolve("backups-" + UUID.randomUUID() + ".json");
        List<String> command = new ArrayList<>(
                List.of("/bin/sh", "-c", "umask 077 && exec \"$@\" >\"$0\"", answer.toString(), PROGRAM));
        command.addAll(options("info", more));
        command.addAll(List.of("--repo=1", "--output=json", "--log-level-console=off", "--log-level-stderr=warn"));
        try {
            require("info", on.programs().other(command, deadline.atMost(QUESTION), line -> {}));
            return BackupInfo.parse(Files.readString(answer));
        } finally {
            Files.deleteIfExists(answer);
        }
    }

    /**
     * Has the repository take WAL and backups of the present database system.
     *
     * @param earlier identifiers of those that the cluster had before, unsigned
     * @return what it has then
     */
    public BackupInfo makeReady(Set<Long> earlier, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        long present = on.programs().controlData(on.files().data(), deadline).systemIdentifier();
        BackupInfo before = info(deadline);
        Optional<Long> last = before.systems().stream().reduce((older, newer) -> newer);
        if (last.equals(Optional.of(present))) {
            return before;
        }
        if (last.isPresent() && !earlier.contains(last.get())) {
            throw new NotBegun(ofAnother(last.get()));
        }
        String command = last.isPresent() ? "stanza-upgrade" : "stanza-create";
        require(command, run(command, server(), phase -> {}, deadline));
        return info(deadline);
    }

    String ofAnother(long system) {
        return "the stanza " + plan.stanza() + " belongs to another database system, " + Long.toUnsignedString(system)
                + ": choose another name with 'clusterctl backup setup --stanza NAME'";
    }

    /**
     * @param type full, diff or incr; pgBackRest makes a full one where there is none
     * @param before what the repository has
     * @return whether a standby was copied
     */
    public boolean backUp(String type, BackupInfo before, Consumer<String> phases, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> more = new ArrayList<>(server());
        // The fence: a restored copy has none, and pgBackRest could not write its own files there.
        more.addAll(List.of("--type=" + type, "--start-fast", "--exclude=recovery.signal", "--exclude=standby.signal"));
        more.add("--annotation=" + BackupInfo.MAKER + "=" + on.settings().node());
        plan.kept(before.areAllOwn())
                .ifPresent(count ->
                        more.addAll(List.of("--repo1-retention-full-type=count", "--repo1-retention-full=" + count)));
        if (!plan.mayExpire(before.backups(), type)) {
            more.add("--no-expire-auto");
        }
        if (plan.isFromStandby()) {
            List<String> ofStandby = new ArrayList<>(more);
            ofStandby.add("--backup-standby");
            ProgramRun run = run("backup", ofStandby, phases, deadline);
            if (run.exitCode() != NO_SERVER) {
                require("backup", run);
                return true;
            }
            phases.accept("pgBackRest reaches no standby: the primary is copied");
            more.add("--no-backup-standby");
        }
        require("backup", run("backup", more, phases, deadline));
        return false;
    }

    /** @param place an empty directory */
    void restore(StoredBackup backup, Path place, List<String> more, Consumer<String> phases, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> all =
                new ArrayList<>(List.of("--pg1-path=" + place, "--archive-mode=off", "--set=" + backup.label()));
        // Of its own file: they would leave databases empty.
        all.addAll(List.of("--reset-db-include", "--reset-db-exclude"));
        all.addAll(more);
        require("restore", run("restore", all, phases, deadline));
    }

    private List<String> server() {
        return List.of(
                "--pg1-path=" + on.files().data(),
                "--pg1-socket-path=" + on.files().socketDirectory(),
                "--pg1-port=" + on.settings().port(),
                "--pg1-user=" + on.settings().superuser());
    }

    private ProgramRun run(String command, List<String> more, Consumer<String> phases, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> all = new ArrayList<>(List.of(PROGRAM));
        all.addAll(options(command, more));
        all.add("--log-level-console=detail");
        return on.programs().other(all, deadline, new CopyProgress(phases, System::nanoTime));
    }

    private List<String> options(String command, List<String> more) {
        List<String> all = new ArrayList<>(List.of(command));
        all.addAll(plan.whereabouts());
        all.addAll(more);
        return all;
    }

    private static void require(String command, ProgramRun run) throws OperationFailed {
        if (run.isSuccess()) {
            return;
        }
        String words = run.output()
                .lines()
                .filter(line -> line.contains("ERROR:") || line.contains("HINT:"))
                .map(line -> line.replaceFirst(".*?(ERROR|HINT): *", "").strip())
                .distinct()
                .collect(Collectors.joining("; "));
        throw new OperationFailed(
                "pgbackrest " + command + ": " + (words.isEmpty() || run.isTimedOut() ? run.summary() : words));
    }
}
