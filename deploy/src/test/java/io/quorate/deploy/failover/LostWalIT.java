package io.quorate.deploy.failover;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.consensus.model.Lsn;
import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterLocation;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.IdleCost;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the commits on the other nodes survive when the storage of one node loses flushed WAL. */
@Tag("failover")
@Tag("slow")
class LostWalIT {
    private static final int SEGMENT = 16 << 20;
    private static final int ROWS = 300;
    private static final String DETECTED = "this node has lost flushed WAL";
    private static final ClusterShape THREE = ClusterShape.ofData(3);

    /** The ways in which the WAL becomes shorter while the data files stay as they are. */
    enum Damage {
        ZEROED_TAIL,
        CORRUPT_RECORD,
        MISSING_SEGMENT
    }

    @Test
    void a_crashed_primary_with_a_corrupt_record_is_replaced_by_its_only_standby() throws IOException, SQLException {
        crashPrimary(true, "auto", Damage.CORRUPT_RECORD);
    }

    @Tag("extended")
    @ParameterizedTest
    @CsvSource({
        "true, auto, ZEROED_TAIL",
        "true, auto, MISSING_SEGMENT",
        "false, restart, ZEROED_TAIL",
        "false, restart, CORRUPT_RECORD",
        "false, restart, MISSING_SEGMENT",
        "false, auto, ZEROED_TAIL"
    })
    void a_crashed_primary_that_has_lost_wal_is_replaced_and_cloned(boolean hasWitness, String action, Damage damage)
            throws IOException, SQLException {
        crashPrimary(hasWitness, action, damage);
    }

    private static void crashPrimary(boolean hasWitness, String action, Damage damage)
            throws IOException, SQLException {
        try (LocalCluster cluster = action.equals("auto")
                ? LocalCluster.up(shape(hasWitness))
                : LocalCluster.in(
                        ClusterLocation.singleUse(3),
                        shape(hasWitness),
                        Map.of("QUORATE_PRIMARY_CRASH_ACTION", action))) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String primary = incident.primary();
            AgentLog log = AgentLog.of(cluster.node(primary));
            try (InsertLoad load = incident.load()) {
                WalOffset from = startSegment(incident, load);
                awaitManyRows(cluster, load);
                List<Long> server = cluster.processes(primary).postgres();
                server.forEach(pid -> NodeProcesses.signal("STOP", pid));
                from.damage(cluster.data(primary), damage);
                server.forEach(pid -> NodeProcesses.signal("KILL", pid));
                assertSurvived(incident, load, log);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_primary_that_is_reverted_to_a_snapshot_during_a_pause_is_replaced_and_cloned(boolean hasWitness)
            throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(shape(hasWitness))) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String primary = incident.primary();
            AgentLog log = AgentLog.of(cluster.node(primary));
            Path snapshot = cluster.node(primary).resolve("snapshot");
            try (InsertLoad load = incident.load()) {
                sql(cluster, primary, "CHECKPOINT");
                cluster.succeed("clusterctl", "pause");
                cluster.succeed("freeze", primary, "host");
                copyInPlace(cluster.data(primary), snapshot);
                cluster.succeed("thaw", primary);
                awaitManyRows(cluster, load);
                cluster.crash(primary, "host");
                // A reverted volume keeps its inodes and the change time of this file.
                Files.delete(snapshot.resolve("PG_VERSION"));
                copyInPlace(snapshot, cluster.data(primary));
                cluster.start(primary);
                cluster.await(
                        "the agent is back",
                        Incident.WRITABLE,
                        now -> now.isQuorum() && now.state(primary).equals("stopped"));
                cluster.succeed("clusterctl", "resume");
                assertSurvived(incident, load, log);
            }
        }
    }

    @Test
    void a_loss_that_no_agent_has_seen_is_found_by_asking_the_standby() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.TWO_AND_A_WITNESS)) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String standby = incident.standbys().get(0);
            AgentLog log = AgentLog.of(cluster.node(incident.primary()));
            loseUnobservedRows(incident, "agent");
            cluster.awaitThat(
                    "the loss is detected", Incident.WRITABLE, () -> log.contains("according to standby " + standby));
            cluster.start(standby);
            assertThat(cluster.awaitHealthy(Incident.STREAMS).primary()).contains(standby);
            assertThat(rowsOn(cluster, standby)).isEqualTo(ROWS);
        }
    }

    @Test
    void a_standby_that_was_unreachable_keeps_the_lost_commits_until_it_is_rebuilt() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.TWO_AND_A_WITNESS)) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String standby = incident.standbys().get(0);
            loseUnobservedRows(incident, "host");
            cluster.await(
                    "the primary continues alone",
                    Incident.WRITABLE,
                    now -> now.established().equals(Optional.of(List.of())));
            cluster.start(standby);
            JsonNode problem = awaitProblem(cluster, "rewind_refused", "clusterctl reinit " + standby);
            assertThat(problem.path("severity").asText()).isEqualTo("critical");
            assertThat(cluster.isWithin(Duration.ofSeconds(5), now -> now.isStreaming(standby)))
                    .isFalse();
            assertThat(rowsOn(cluster, incident.primary())).isZero();
            assertThat(rowsOn(cluster, standby)).isEqualTo(ROWS);
            cluster.succeed("clusterctl", "reinit", standby, "--yes");
            cluster.awaitHealthy(Incident.STREAMS);
        }
    }

    @Test
    void a_strict_cluster_gets_the_lost_commits_back_by_a_failover_to_the_returning_standby() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.TWO_AND_A_WITNESS)) {
            cluster.succeed("clusterctl", "policy", "set", "durability=strict", "--yes");
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String standby = incident.standbys().get(0);
            AgentLog log = AgentLog.of(cluster.node(incident.primary()));
            loseUnobservedRows(incident, "host");
            cluster.await(
                    "the primary is promoted again",
                    Incident.WRITABLE,
                    now -> now.state(incident.primary()).equals("running"));
            cluster.start(standby);
            awaitProblem(cluster, "rewind_refused", "clusterctl failover --to " + standby);
            assertThat(cluster.stop(incident.primary()).exitCode()).isZero();
            awaitProblem(cluster, "no_lease_holder", "clusterctl failover --to " + standby);
            ProgramRun failover = cluster.run("clusterctl", "failover", "--to", standby, "--yes", "--timeout", "10s");
            assertThat(failover.exitCode())
                    .as("succeeded, or waits for a standby: " + failover.output())
                    .isIn(0, 4);
            cluster.start(incident.primary());
            assertThat(cluster.awaitHealthy(Incident.STREAMS).primary()).contains(standby);
            assertThat(rowsOn(cluster, standby)).isEqualTo(ROWS);
            assertThat(log.contains("action=\"CLONE\"")).isTrue();
        }
    }

    @Test
    void a_standby_that_has_lost_wal_is_not_elected() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.TWO_AND_A_WITNESS)) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String standby = incident.standbys().get(0);
            AgentLog log = AgentLog.of(cluster.node(standby));
            try (InsertLoad load = incident.load()) {
                WalOffset from = startSegment(incident, load);
                awaitRecordedAfter(cluster, standby, sql(cluster, incident.primary(), "SELECT pg_current_wal_lsn()"));
                cluster.crashHosts(List.of(incident.primary(), standby));
                from.damage(cluster.data(standby), Damage.ZEROED_TAIL);
                cluster.start(standby);
                awaitProblem(cluster, "no_lease_holder", "clusterctl failover --to " + standby);
                cluster.start(incident.primary());
                assertSurvived(incident, load, log);
            }
        }
    }

    @Test
    void a_standby_that_has_too_little_wal_to_become_consistent_is_cloned() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.TWO_AND_A_WITNESS)) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            String standby = incident.standbys().get(0);
            try (InsertLoad load = incident.load()) {
                WalOffset from = startSegment(incident, load);
                awaitManyRows(cluster, load);
                sql(cluster, standby, "CHECKPOINT");
                cluster.crash(standby, "host");
                from.damage(cluster.data(standby), Damage.ZEROED_TAIL);
                incident.report("inconsistent standby", load, incident.start(standby));
            }
        }
    }

    @Test
    void the_loss_of_a_forced_failover_is_unknown_if_no_agent_has_seen_the_commits() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            String primary = cluster.awaitHealthy(Incident.STREAMS).primary().orElseThrow();
            List<String> standbys = cluster.dataNamesExcept(primary);
            standbys.forEach(
                    node -> cluster.succeed("clusterctl", "member", "set", node, "--no-sync", "--few-standbys"));
            cluster.await(
                    "commits wait for no standby",
                    Incident.STREAMS,
                    now -> now.established().equals(Optional.of(List.of())));
            try (ServerProbe probe = cluster.probe(primary)) {
                assertThat(probe.isWritable()).isTrue();
                NodeProcesses.signal("STOP", IdleCost.of(cluster, primary).agent());
                NodeProcesses.signal("STOP", cluster.processes(primary).postmaster());
                cluster.processes(primary).suspend("walsender");
                assertThat(probe.value("SELECT pg_logical_emit_message(true, 'test', 'only here')"))
                        .isNotEmpty();
            }
            cluster.crash(primary, "host");
            cluster.await(
                    "the lease has ended",
                    Incident.STREAMS,
                    now -> now.isQuorum() && now.json().path("lease").isNull());

            cluster.succeed("clusterctl", "failover", "--to", standbys.get(0), "--yes");
            cluster.start(primary);

            assertThat(cluster.succeed("clusterctl", "history").stdout()).contains("unknown");
            assertThat(cluster.succeed("clusterctl", "-o", "json", "history")
                            .json()
                            .findValuesAsText("loss_known"))
                    .contains("false");
            cluster.await(
                    "the discarded commit is a problem",
                    Incident.STREAMS,
                    now -> now.isStreaming(primary)
                            && now.problemsOf(primary).toString().contains("committed"));
        }
    }

    @Test
    void a_single_node_waits_until_the_operator_accepts_the_loss() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.create(ClusterShape.ofData(1))) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            try (InsertLoad load = incident.load()) {
                WalOffset from = startSegment(incident, load);
                awaitRecordedAfter(cluster, "n1", sql(cluster, "n1", "SELECT pg_current_wal_lsn()"));
                cluster.crash("n1", "host");
                from.damage(cluster.data("n1"), Damage.ZEROED_TAIL);
                cluster.start("n1");
                awaitProblem(cluster, "no_lease_holder", "clusterctl failover --to n1");
                cluster.succeed("clusterctl", "failover", "--to", "n1", "--yes");
                awaitManyRows(cluster, load);
                // The accepted loss must not prevent the next promotion.
                cluster.killPostmaster("n1");
                awaitManyRows(cluster, load);
            }
        }
    }

    /**
     * Commits rows while the primary's agent is frozen, and restarts the primary without them. The pause keeps the
     * guards from killing the server meanwhile.
     *
     * @param part the part of the standby's node that is down afterwards
     */
    private static void loseUnobservedRows(Incident incident, String part) throws IOException {
        LocalCluster cluster = incident.cluster();
        String primary = incident.primary();
        sql(cluster, primary, "CREATE TABLE unobserved (i int); CHECKPOINT");
        cluster.succeed("clusterctl", "pause");
        cluster.succeed("freeze", primary, "agent");
        WalOffset from = WalOffset.of(cluster, primary);
        sql(cluster, primary, "INSERT INTO unobserved SELECT generate_series(1, " + ROWS + ")");
        cluster.crash(primary, "host");
        cluster.crash(incident.standbys().get(0), part);
        from.damage(cluster.data(primary), Damage.ZEROED_TAIL);
        cluster.start(primary);
        cluster.await(
                "the agent is back",
                Incident.WRITABLE,
                now -> now.isQuorum() && now.state(primary).equals("stopped"));
        cluster.succeed("clusterctl", "resume");
    }

    private static void assertSurvived(Incident incident, InsertLoad load, AgentLog damaged) throws SQLException {
        awaitManyRows(incident.cluster(), load);
        System.out.println(incident.report("lost WAL", load, Duration.ZERO));
        assertThat(damaged.since())
                .anyMatch(line -> line.contains(DETECTED))
                .anyMatch(line -> line.contains("action=\"CLONE\""));
    }

    private static JsonNode awaitProblem(LocalCluster cluster, String code, String command) {
        Function<ClusterStatus, Optional<JsonNode>> find = now -> now.json()
                .path("problems")
                .valueStream()
                .filter(problem -> problem.path("code").asText().equals(code)
                        && problem.toString().contains(command))
                .findFirst();
        ClusterStatus status = cluster.await(
                code + " names " + command,
                Incident.WRITABLE,
                now -> find.apply(now).isPresent());
        System.out.println(cluster.run("clusterctl", "status").stdout());
        return find.apply(status).orElseThrow();
    }

    private static void awaitRecordedAfter(LocalCluster cluster, String node, String lsn) {
        Path record = cluster.node(node).resolve("state/postgres/flushed_wal");
        cluster.awaitThat(
                node + " has recorded a later position",
                Incident.WRITABLE,
                () -> Lsn.parse(Files.readString(record).replaceAll("(?s).* lsn=(\\S+) .*", "$1"))
                        .isAfter(Lsn.parse(lsn)));
    }

    /** Returns a position in a segment after that of the last checkpoint, so that PostgreSQL can start without it. */
    private static WalOffset startSegment(Incident incident, InsertLoad load) {
        awaitManyRows(incident.cluster(), load);
        sql(incident.cluster(), incident.primary(), "CHECKPOINT; SELECT pg_switch_wal()");
        awaitManyRows(incident.cluster(), load);
        return WalOffset.of(incident.cluster(), incident.primary());
    }

    private static void awaitManyRows(LocalCluster cluster, InsertLoad load) {
        int before = load.count();
        cluster.awaitThat("more rows are acknowledged", Incident.WRITABLE, () -> load.count() > before + ROWS);
    }

    private static int rowsOn(LocalCluster cluster, String node) {
        return Integer.parseInt(sql(cluster, node, "SELECT count(*) FROM unobserved"));
    }

    private static String sql(LocalCluster cluster, String node, String statement) {
        return cluster.succeed("psql", node, "-XAtc", statement).stdout().strip();
    }

    private static void copyInPlace(Path from, Path to) {
        ProgramRun run =
                ProgramRun.of(Map.of(), Incident.WRITABLE, List.of("cp", "-aT", from.toString(), to.toString()));
        assertThat(run.exitCode()).as(run.output()).isZero();
    }

    private static ClusterShape shape(boolean hasWitness) {
        return hasWitness ? ClusterShape.TWO_AND_A_WITNESS : THREE;
    }

    /** The start of a WAL record in its segment. */
    private record WalOffset(String segment, int offset) {
        static WalOffset of(LocalCluster cluster, String primary) {
            String[] row = sql(cluster, primary, "SELECT * FROM pg_walfile_name_offset(pg_current_wal_insert_lsn())")
                    .split("\\|", -1);
            return new WalOffset(row[0], Integer.parseInt(row[1]));
        }

        void damage(Path data, Damage damage) throws IOException {
            Path path = data.resolve("pg_wal").resolve(segment);
            if (damage == Damage.MISSING_SEGMENT) {
                Files.delete(path);
                return;
            }
            try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
                // A corrupt record keeps its length, and fails its checksum because of its transaction ID.
                file.seek(damage == Damage.ZEROED_TAIL ? offset : offset + Integer.BYTES);
                file.write(damage == Damage.ZEROED_TAIL ? new byte[SEGMENT - offset] : new byte[] {-1, -1, -1, -1});
            }
        }
    }
}
