package io.quorate.deploy.failover;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ReplayBlock;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.SharedCluster;
import io.quorate.deploy.harness.Succession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests when the configured priority determines the next primary, and when it does not. */
@Tag("slow")
@Tag("failover")
class PriorityIT {
    /** The priorities increase with the node names, because without priorities the first name would win a tie. */
    private static final ClusterShape RISING = new ClusterShape(3, false, Map.of("n1", 40, "n3", 60));

    @RegisterExtension
    static final SharedCluster CLUSTER = SharedCluster.forThisClass(RISING);

    @Test
    void promotes_the_higher_priority_among_standbys_at_the_same_position(Incident incident) throws SQLException {
        LocalCluster cluster = incident.cluster();
        String preferred = incident.standbys().get(1);
        InsertLoad load = finishedLoad(incident);
        cluster.awaitThat(
                "all nodes are at the same WAL position",
                Incident.STREAMS,
                () -> positions(incident).size() == 1);
        cluster.crash(incident.primary(), "host");
        Succession seen = Succession.watch(cluster, incident.primary(), Incident.WRITABLE);
        Duration rejoin = incident.start(incident.primary());
        incident.report("host killed without load (" + seen.text() + ")", load, rejoin);
        assertThat(incident.nextHolder()).isEqualTo(preferred);
    }

    @Test
    void a_standby_that_alone_holds_the_last_acknowledged_rows_is_promoted_though_its_priority_is_lower(
            Incident incident) throws SQLException {
        LocalCluster cluster = incident.cluster();
        String mostAdvanced = incident.standbys().get(0);
        String preferred = incident.standbys().get(1);
        try (InsertLoad load = incident.load()) {
            cluster.crash(preferred, "host");
            incident.awaitRows("rows that " + preferred + " lacks", load);
            try (ReplayBlock block = ReplayBlock.on(cluster, mostAdvanced)) {
                incident.awaitRows("rows that are not replayed", load);
                assertThat(block.unreplayedBytes()).isPositive();
                cluster.crash(incident.primary(), "host");
                AgentLog log = AgentLog.of(cluster.node(preferred));
                cluster.start(preferred);
                cluster.awaitThat("the agent of " + preferred + " runs", Incident.WRITABLE, log::isRunning);
            }
            Succession seen = Succession.watch(cluster, incident.primary(), Incident.WRITABLE);
            incident.awaitRows("rows on the new primary", load);
            Duration rejoin = incident.start(incident.primary());
            incident.report("lower priority has more WAL (" + seen.text() + ")", load, rejoin);
            assertThat(incident.nextHolder()).isEqualTo(mostAdvanced);
        }
    }

    private static InsertLoad finishedLoad(Incident incident) throws SQLException {
        try (InsertLoad load = incident.load()) {
            incident.awaitRows("some rows", load);
            return load;
        }
    }

    /** Returns the distinct WAL end positions of the nodes. */
    private static Set<String> positions(Incident incident) throws SQLException {
        Set<String> positions = new TreeSet<>();
        for (String name : RISING.names()) {
            try (ServerProbe probe = incident.cluster().probe(name)) {
                positions.add(requireNonNull(probe.value("SELECT CASE WHEN pg_is_in_recovery()"
                        + " THEN pg_last_wal_receive_lsn() ELSE pg_current_wal_lsn() END")));
            }
        }
        return positions;
    }
}
