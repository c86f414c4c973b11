package io.quorate.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.Answer;
import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.Rounds;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Repeatedly fails and switches over the primary while a client inserts rows, sometimes during a backup. Then verifies
 * that pgBackRest restores every acknowledged row for any target time. The faults and target times are derived from
 * {@code -Dseed=}, and the seed is printed.
 */
@Tag("slow")
@Tag("backup")
class ArchiveFaultsIT {
    private static final int FAULTS = Integer.getInteger("archive.faults", 10);
    private static final int TIMES = 5;
    private static final String TABLE = "written";

    /**
     * The maximum number of rows between two faults. The range covers a primary that has only just been promoted and
     * one that has already reconciled the archive.
     */
    private static final int MAX_ROWS = 600;

    private final long seed = Long.getLong("seed", 1);
    private final Random draws = Rounds.randomFor(Math.toIntExact(seed));
    private final ConcurrentLinkedQueue<Moment> moments = new ConcurrentLinkedQueue<>();

    private enum Fault {
        HOST_KILLED,
        POSTGRES_KILLED,
        AGENT_KILLED,
        AGENT_KILLED_AND_BACK_AT_ONCE,
        SWITCHOVER
    }

    /** A wall clock reading, taken between two readings of the monotonic clock that timestamps the acknowledgements. */
    private record Moment(long before, Instant time, long after) {
        static Moment now() {
            return new Moment(System.nanoTime(), Instant.now(), System.nanoTime());
        }
    }

    @Test
    void after_many_faults_a_restore_to_any_time_has_every_acknowledged_row() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
                BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            String first = backups.labels().get(0);
            // pgBackRest only selects a backup that finished in an earlier second than the target time.
            Instant earliest = Instant.now().plusSeconds(1);
            List<Answer> answers = writeThroughFaults(cluster, backups);
            backups.awaitArchived();
            NavigableSet<Long> all = BackupRepository.numbers(backups.sql("SELECT id FROM " + TABLE));
            assertThat(answers).as("on the primary, seed " + seed).allMatch(answer -> all.contains(answer.id()));

            // Restore from the first backup, because a later one would hide an earlier gap in the archive.
            assertLatest(backups, first, all);
            for (Moment moment : drawTimes(earliest)) {
                assertTime(backups, moment, answers, all);
            }

            List<String> earlier = backups.labels();
            backups.backUp();
            List<String> labels = new ArrayList<>(backups.labels());
            labels.removeAll(earlier);
            assertThat(labels).as("backups after the faults").isNotEmpty();
            assertLatest(backups, labels.getLast(), all);
        }
    }

    private List<Answer> writeThroughFaults(LocalCluster cluster, BackupRepository backups) throws SQLException {
        InsertLoad load = InsertLoad.start(cluster.jdbcUrl(), TABLE);
        try (load) {
            List<Fault> faults = new ArrayList<>(IntStream.range(0, FAULTS)
                    .mapToObj(number -> Fault.values()[number % Fault.values().length])
                    .toList());
            Collections.shuffle(faults, draws);
            int inBackups = 0;
            for (int round = 0; round < faults.size(); round++) {
                awaitRows(cluster, load, 1 + draws.nextInt(MAX_ROWS));
                if (draws.nextBoolean()) {
                    // Complete a WAL segment that may not be archived yet when the fault occurs.
                    switchSegment(cluster);
                }
                if (round % 4 == 1) {
                    inBackups += injectDuringBackup(faults.get(round), cluster, backups, load) ? 1 : 0;
                } else {
                    inject(faults.get(round), cluster, load, () -> {});
                }
            }
            assertThat(inBackups).as("faults that occurred during a backup").isPositive();
            // Recovery detects that it has reached its target time only by finding a later commit.
            int before = load.count();
            cluster.awaitThat("the client writes", LocalCluster.STARTUP_TIMEOUT, () -> load.count() > before + 1);
            log(load.count() + " rows were acknowledged; " + inBackups + " faults occurred during a backup");
        }
        return load.acknowledgements().all();
    }

    /**
     * Switches to a new WAL segment, with retries. A killed agent may restart too late to keep its lease, so the
     * primary can change after the cluster appeared healthy.
     */
    private static void switchSegment(LocalCluster cluster) {
        cluster.awaitThat(
                "a primary switches its WAL segment",
                LocalCluster.STARTUP_TIMEOUT,
                () -> cluster.run("psql", "PRIMARY", "-c", "SELECT pg_switch_wal()")
                                .exitCode()
                        == 0);
    }

    /**
     * Injects a fault during a backup, whose copy process is suspended until then. Returns false if the backup finished
     * before it could be suspended.
     */
    private boolean injectDuringBackup(Fault fault, LocalCluster cluster, BackupRepository backups, InsertLoad load) {
        CompletableFuture<ProgramRun> backup = CompletableFuture.supplyAsync(backups::tryBackUp);
        AtomicReference<Long> stopped = new AtomicReference<>();
        Awaitility.await("a backup copies files")
                .atMost(LocalCluster.STARTUP_TIMEOUT)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    backups.copier()
                            .filter(pid -> NodeProcesses.signal("STOP", pid))
                            .ifPresent(stopped::set);
                    return stopped.get() != null || backup.isDone();
                });
        Optional<Long> copier = Optional.ofNullable(stopped.get());
        if (copier.isEmpty()) {
            ProgramRun undisturbed = backup.join();
            assertThat(undisturbed.exitCode()).as(undisturbed::output).isZero();
        }
        inject(fault, cluster, load, () -> copier.ifPresent(pid -> NodeProcesses.signal("CONT", pid)));
        log("the backup meanwhile: " + backup.join().output().lines().reduce("", (earlier, later) -> later));
        backups.awaitNoBackup();
        return copier.isPresent();
    }

    /** Injects the fault and returns when the cluster is healthy again. */
    private void inject(Fault fault, LocalCluster cluster, InsertLoad load, Runnable atOnce) {
        ClusterStatus before = cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
        String primary = before.primary().orElseThrow();
        int sessions = load.sessions();
        try {
            switch (fault) {
                case HOST_KILLED -> cluster.crash(primary, "host");
                case POSTGRES_KILLED -> cluster.crash(primary, "postgres");
                case AGENT_KILLED -> cluster.crash(primary, "agent");
                case AGENT_KILLED_AND_BACK_AT_ONCE -> cluster.succeed("crash", primary, "agent", "--restart");
                case SWITCHOVER -> cluster.succeed("clusterctl", "--timeout=120", "switchover", "--yes");
            }
        } finally {
            atOnce.run();
        }
        if (fault == Fault.POSTGRES_KILLED) {
            // An agent that has only just started keeps its lease and promotes its server again in the same epoch.
            awaitRecordingTimes(cluster, "the client has a new session", () -> load.sessions() > sessions);
        } else if (fault != Fault.AGENT_KILLED_AND_BACK_AT_ONCE) {
            awaitRecordingTimes(
                    cluster,
                    "a later epoch acknowledges a row",
                    () -> load.acknowledgements().all().stream().anyMatch(answer -> answer.epoch() > before.epoch()));
        }
        cluster.start(primary);
        awaitRecordingTimes(
                cluster, "the cluster is healthy", () -> cluster.status().isHealthy(2));
        log(fault + " on " + primary + " in epoch " + before.epoch());
    }

    private void awaitRows(LocalCluster cluster, InsertLoad load, int rows) {
        int before = load.count();
        awaitRecordingTimes(cluster, "the client writes", () -> load.count() >= before + rows);
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
    }

    /** Waits for the condition, and meanwhile records possible restore targets, including times without a primary. */
    private void awaitRecordingTimes(LocalCluster cluster, String what, BooleanSupplier condition) {
        cluster.awaitThat(what + ", seed " + seed, LocalCluster.STARTUP_TIMEOUT, () -> {
            moments.add(Moment.now());
            return condition.getAsBoolean();
        });
    }

    private List<Moment> drawTimes(Instant earliest) {
        List<Moment> possible =
                moments.stream().filter(each -> each.time().isAfter(earliest)).toList();
        return draws.doubles(TIMES)
                .mapToObj(share -> possible.get((int) (share * possible.size())))
                .toList();
    }

    private void assertLatest(BackupRepository backups, String label, NavigableSet<Long> all) throws IOException {
        NavigableSet<Long> restored = backups.restoredIds(TABLE, List.of("--archive-mode=off", "--set=" + label));
        log("latest from " + label + ": " + restored.size() + " rows of " + all.size());
        assertThat(restored.equals(all))
                .as("latest from %s has %d rows of %d, seed %d", label, restored.size(), all.size(), seed)
                .isTrue();
    }

    /**
     * Verifies a point-in-time restore. A row that was in flight at the target time, or whose acknowledgement was lost,
     * may be present or absent. The restored rows must still be a gapless prefix of the primary's rows.
     */
    private void assertTime(BackupRepository backups, Moment moment, List<Answer> answers, NavigableSet<Long> all)
            throws IOException {
        NavigableSet<Long> restored = backups.restoredIds(TABLE, BackupRepository.to(moment.time()));
        long lastBefore = answers.stream()
                .filter(answer -> answer.at() - moment.before() < 0)
                .mapToLong(Answer::id)
                .max()
                .orElseThrow();
        long firstAfter = answers.stream()
                .filter(answer -> answer.begun() - moment.after() > 0)
                .mapToLong(Answer::id)
                .min()
                .orElseThrow();
        String what = moment.time() + ": " + restored.size() + " rows up to " + restored.last()
                + "; acknowledged before: " + lastBefore + ", sent after: " + firstAfter;
        log(what);
        assertThat(restored.last()).as(what + ", seed " + seed).isBetween(lastBefore, firstAfter - 1);
        assertThat(restored.equals(all.headSet(restored.last(), true)))
                .as(what + ", and the primary's up to there, seed " + seed)
                .isTrue();
    }

    private void log(String what) {
        System.out.printf("seed %d: %s%n", seed, what);
    }
}
