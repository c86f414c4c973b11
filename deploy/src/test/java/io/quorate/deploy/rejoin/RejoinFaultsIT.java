package io.quorate.deploy.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.IdleCost;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests on real nodes how a rejoin is avoided, resumed and interrupted. */
@Tag("slow")
@Tag("rejoin")
class RejoinFaultsIT {
    private static final Duration STEP = Duration.ofMinutes(3);
    private static final String REWIND_PID = "state/pg_rewind.pid";

    @Test
    void a_standby_that_has_half_a_record_follows_without_a_rewind() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            String former = cluster.awaitHealthy(STEP).primary().orElseThrow();
            List<String> standbys = cluster.dataNamesExcept(former);
            List<AgentLog> logs =
                    standbys.stream().map(cluster::node).map(AgentLog::of).toList();
            try (ServerProbe probe = cluster.probe(former)) {
                // Without the WAL writer, only the segments that the record fills are flushed and sent.
                cluster.processes(former).suspend("walwriter");
                // The agent would flush the rest of the record when it sees WAL waiting for 2 s.
                cluster.succeed("freeze", former, "agent");
                // The record must exceed a segment by more than wal_buffers, or no segment is completed.
                probe.value("SELECT pg_logical_emit_message(false, 'test', repeat('x', 30000000))");
            }
            for (String standby : standbys) {
                try (ServerProbe probe = cluster.probe(standby)) {
                    cluster.awaitThat(
                            standby + " has received a part of the record",
                            STEP,
                            () -> "t"
                                    .equals(probe.value(
                                            "SELECT pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 8192")));
                }
            }

            cluster.crash(former, "host");

            cluster.await(
                    "one standby streams from the other",
                    STEP,
                    status -> status.primary().filter(standbys::contains).isPresent()
                            && standbys.stream().anyMatch(status::isStreaming));
            assertThat(logs).anyMatch(log -> log.contains("discarded an incomplete WAL record"));
            assertThat(logs).noneMatch(log -> log.contains("REWIND") || log.contains("CLONE"));
        }
    }

    @Test
    void half_a_record_on_the_standby_does_not_count_as_acknowledged() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.upInLatestFormat(ClusterShape.TWO_AND_A_WITNESS)) {
            String former = cluster.status().primary().orElseThrow();
            String standby = cluster.dataNamesExcept(former).get(0);
            // The lease must outlast the time for which the agent is suspended.
            cluster.succeed("clusterctl", "policy", "set", "lease.duration=30s", "--yes");
            String hasHalf = "SELECT pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 8192";
            try (ServerProbe probe = cluster.probe(former);
                    ServerProbe onStandby = cluster.probe(standby)) {
                cluster.processes(former).suspend("walwriter");
                long agent = IdleCost.of(cluster, former).agent();
                NodeProcesses.signal("STOP", agent);
                probe.value("SELECT pg_logical_emit_message(false, 'test', repeat('x', 30000000))");
                cluster.awaitThat("the standby has confirmed a part", STEP, () -> "t".equals(onStandby.value(hasHalf)));
                cluster.processes(former).suspend("walsender");
                NodeProcesses.signal("CONT", agent);
                // The agent observes this state, and renews its lease.
                await().during(Duration.ofSeconds(2)).until(() -> "t".equals(onStandby.value(hasHalf)));
            }
            cluster.crash(former, "host");

            cluster.await(
                    "the standby is promoted", STEP, status -> status.primary().equals(Optional.of(standby)));
            cluster.start(former);
            assertThat(cluster.awaitHealthy(STEP).hasProblem("rewind_refused", ""))
                    .isFalse();
        }
    }

    @Test
    void a_rewind_is_resumed_after_its_host_crashed_and_reinit_interrupts_it() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            String former = cluster.awaitHealthy(STEP).primary().orElseThrow();
            AgentLog log = AgentLog.of(cluster.node(former));
            cluster.crashWithUnsentWal(former);
            installBlockingRewind(cluster, former);
            cluster.start(former);
            long first = awaitRewindProgram(cluster, former);
            cluster.crash(former, "host");
            NodeProcesses.signal("KILL", first);
            cluster.start(former);
            awaitRewindProgram(cluster, former);
            assertThat(log.contains("resume the rewind")).as("%s", log.since()).isTrue();
            assertThat(log.contains("CLONE")).as("%s", log.since()).isFalse();
            cluster.awaitThat(
                    "the status shows the progress",
                    STEP,
                    () -> cluster.run("clusterctl", "status").stdout().contains("rewind in progress for"));

            cluster.succeed("clusterctl", "--timeout=120", "reinit", former, "--yes");

            cluster.awaitHealthy(STEP);
            assertThat(log.contains("CLONE")).as("%s", log.since()).isTrue();
        }
    }

    @Test
    void a_reinit_whose_repository_hangs_does_not_delay_a_failover() throws IOException, InterruptedException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3));
                BackupRepository repository = new BackupRepository(cluster)) {
            repository.turnOn();
            String former = cluster.awaitHealthy(STEP).primary().orElseThrow();
            String standby = cluster.dataNamesExcept(former).get(0);

            repository.whileListingHangs(() -> {
                CompletableFuture<ProgramRun> reinit = CompletableFuture.supplyAsync(
                        () -> cluster.run(STEP, "clusterctl", "reinit", standby, "--yes"));
                cluster.await(
                        "the checks run", STEP, status -> status.state(standby).equals("cloning"));
                assertThat(cluster.isWithin(
                                Duration.ofSeconds(5),
                                status -> repository
                                        .sql("SHOW synchronous_standby_names")
                                        .contains(standby)))
                        .isFalse();

                cluster.crash(former, "host");

                cluster.await(
                        "the standby streams from the new primary",
                        Duration.ofSeconds(40),
                        status -> status.primary()
                                        .filter(node -> !node.equals(former))
                                        .isPresent()
                                && cluster.dataNamesExcept(former).stream().anyMatch(status::isStreaming));
                assertThat(reinit.join().output()).contains("interrupted by an election");
                assertThat(reinit.join().exitCode()).isEqualTo(1);
            });

            // Each command directly follows the wait, as in a script.
            cluster.start(former);
            cluster.succeed("clusterctl", "wait", "--for=healthy", "--timeout=120");
            cluster.succeed("clusterctl", "reinit", former, "--yes");
            cluster.succeed("clusterctl", "wait", "--for=healthy", "--timeout=120");
            assertThat(cluster.succeed("clusterctl", "status").stdout())
                    .doesNotContain("cloning failed", "replication lag");
            cluster.succeed("clusterctl", "switchover", "--to", former, "--yes");
        }
    }

    /** Gives the stopped node a pg_rewind that never finishes, so that the test cannot miss it. */
    private static void installBlockingRewind(LocalCluster cluster, String node) throws IOException {
        Path real = LocalCluster.postgresPrograms();
        Path bin = Files.createDirectory(cluster.node(node).resolve("blocking-bin"));
        try (DirectoryStream<Path> programs = Files.newDirectoryStream(real, each -> !each.endsWith("pg_rewind"))) {
            for (Path program : programs) {
                Files.createSymbolicLink(bin.resolve(program.getFileName()), program);
            }
        }
        Path script = Files.writeString(
                bin.resolve("pg_rewind"), """
                #!/bin/sh
                if [ "$1" = -D ]; then
                    echo $$ >'%s'
                    kill -STOP $$
                fi
                exec '%s/pg_rewind' "$@"
                """.formatted(cluster.node(node).resolve(REWIND_PID), real));
        for (Path path : List.of(bin, script)) {
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        Path config = cluster.node(node).resolve("quorate-agent.yaml");
        Files.writeString(config, Files.readString(config).replaceFirst("binaries: .*", "binaries: \"" + bin + "\""));
    }

    /** Waits for the next run of the node's blocking pg_rewind, and returns its process ID. */
    private static long awaitRewindProgram(LocalCluster cluster, String node) throws IOException {
        Path file = cluster.node(node).resolve(REWIND_PID);
        cluster.awaitThat("pg_rewind runs", STEP, () -> Files.exists(file) && Files.size(file) > 0);
        long pid = Long.parseLong(Files.readString(file).strip());
        Files.delete(file);
        return pid;
    }
}
