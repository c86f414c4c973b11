package io.quorate.agent.postgres.restore;

import io.quorate.agent.postgres.BackupPlan;
import io.quorate.agent.postgres.StoredBackup;
import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.NotBegun;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.process.FileTree;
import io.quorate.agent.process.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Proves the newest backup: restores it into a directory of its own, replays all WAL that the archive has, reads every row, and removes it again. The
 * server of the proof never leaves recovery, so nothing is written, archived or sent by it.
 */
public final class BackupProof {
    private static final Duration BETWEEN_QUESTIONS = Duration.ofSeconds(5);
    private static final Duration TO_OPEN = Duration.ofMinutes(2);
    /** Where WAL is missing, a recovery without a target would end as if that were all. */
    private static final List<String> ENDLESS = List.of("--type=name", "--target=quorate_proof_has_no_end");

    private static final String COUNT =
            "SELECT count(*) || ' databases, ' || pg_size_pretty(sum(pg_database_size(oid)))"
                    + " FROM pg_database WHERE datallowconn";

    private final ServerContext on;
    private final Path place;
    private final ScratchServer server;
    private Deadline nextQuestion = Deadline.in(BETWEEN_QUESTIONS);

    /** @param what was read and checked, for people */
    public record Result(StoredBackup backup, String what) {}

    public BackupProof(ServerContext on) {
        this.on = on;
        this.place = on.files().beside(".proving");
        this.server = new ScratchServer(on, place, ScratchServer.Use.PROOF);
    }

    public Result run(BackupPlan plan, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        PgBackRest tool = new PgBackRest(on, plan);
        BackupInfo info = tool.info(deadline);
        StoredBackup newest = info.newest()
                .orElseThrow(() -> new NotBegun(
                        "this node sees no backup in the repository: there is none yet, or the nodes do not share it"));
        String last =
                info.lastSegment().orElseThrow(() -> new NotBegun("the archive has no WAL for " + newest.label()));
        tidy();
        requireRoom(newest);
        try {
            phases.accept("restoring " + newest.label());
            on.writer().makeDirectory(place);
            on.writer().makeDirectory(elsewhere());
            List<String> options = new ArrayList<>(ENDLESS);
            options.add("--tablespace-map-all=" + elsewhere());
            tool.restore(newest, place, options, phases, deadline);
            phases.accept("replaying WAL");
            server.start(new WalSupply(plan, Optional.of(last), true, Optional.empty(), true), deadline);
            server.await(
                    "the WAL in the archive cannot be replayed up to " + last, deadline, () -> hasReplayed(deadline));
            phases.accept("reading every row");
            return new Result(newest, read(deadline) + check(deadline));
        } finally {
            tidy();
        }
    }

    /** What is to stay free for the log stays free. */
    private void requireRoom(StoredBackup backup) throws NotBegun {
        long needed = backup.databaseBytes() + on.settings().reserved().bytes();
        if (Objects.requireNonNull(place.getParent()).toFile().getUsableSpace() < needed) {
            throw new NotBegun(
                    "there is no room for a copy of the data in " + place + ": it needs " + (needed >> 20) + " MB");
        }
    }

    private Path elsewhere() {
        return place.resolveSibling(place.getFileName() + ".tablespaces");
    }

    private boolean hasReplayed(Deadline deadline) throws OperationFailed, InterruptedException {
        if (nextQuestion.hasPassed()) {
            nextQuestion = Deadline.in(BETWEEN_QUESTIONS);
            if (server.ask("SELECT pg_is_wal_replay_paused()", deadline).equals(Optional.of("t"))) {
                throw new OperationFailed(
                        "a setting such as max_connections was higher for a while after the backup, and a"
                                + " read-only server does not replay that: make a new backup");
            }
        }
        return server.hasReplayedAll();
    }

    /** Also large objects. What it prints goes nowhere. */
    private String read(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        server.await(
                "the restored data cannot be read",
                deadline.atMost(TO_OPEN),
                () -> server.ask("SELECT 1", deadline).isPresent());
        ProgramRun run = server.client(
                "pg_dumpall", List.of("--file=/dev/null", "--no-sync", "--lock-wait-timeout=60000"), deadline);
        if (!run.isSuccess()) {
            throw new OperationFailed("the restored data cannot be read: pg_dumpall " + run.summary());
        }
        return "read every row of "
                + server.ask(COUNT, deadline)
                        .orElseThrow(() -> new OperationFailed("the restored data cannot be counted"));
    }

    /** It is there from 14 on, and looks at the databases that have the extension amcheck. */
    private String check(Deadline deadline) throws OperationFailed, InterruptedException {
        if (!Files.isExecutable(server.programs(deadline).directory().resolve("pg_amcheck"))) {
            return "";
        }
        ProgramRun run = server.client("pg_amcheck", List.of("--all"), deadline);
        if (!run.isSuccess() && !run.output().contains("no relations to check")) {
            throw new OperationFailed("the restored data are damaged: pg_amcheck " + run.summary());
        }
        return run.isSuccess() ? "; pg_amcheck found no damage" : "";
    }

    public boolean isLeft() {
        return Files.exists(place) || Files.exists(elsewhere());
    }

    /** Leaves nothing of a proof, also of one whose agent was lost. */
    public void tidy() throws IOException, InterruptedException {
        server.end();
        for (Path left : List.of(place, elsewhere())) {
            if (Files.exists(left)) {
                FileTree.remove(left);
            }
        }
    }
}
