package io.quorate.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Adds, replaces and removes nodes while an application writes. */
@Tag("slow")
@Tag("membership")
class MembershipIT {
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    @Test
    void three_nodes_become_five_and_three_again_while_rows_are_written() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(ClusterShape.ofData(3))) {
            Incident incident = Incident.in(cluster, new MeasurementTable());
            try (InsertLoad load = incident.load()) {
                assertThat(join(cluster)).isEqualTo("n4");
                cluster.awaitHealthy(3, JOIN_TIMEOUT);
                String lost = incident.standbys().get(0);
                cluster.crash(lost, "host");
                assertThat(join(cluster, "--in-place-of=" + lost)).isEqualTo("n5");
                cluster.awaitHealthy(3, JOIN_TIMEOUT);
                assertThat(join(cluster)).isEqualTo("n6");
                cluster.awaitHealthy(4, JOIN_TIMEOUT);

                cluster.leave(incident.standbys().get(1));
                cluster.leave("n4");
                cluster.awaitHealthy(2, JOIN_TIMEOUT);
                incident.awaitRows("rows with three nodes", load);
                System.out.printf(
                        "members changed six times: %d rows, longest gap %s ms, %d sessions%n",
                        load.count(), load.acknowledgements().longestGap().toMillis(), load.sessions());
                assertThat(load.sessions())
                        .as("sessions, the first one included")
                        .isLessThanOrEqualTo(2);
                List.of(load).forEach(InsertLoad::close);

                elect(incident, load);
            }
        }
    }

    /** Verifies that the three remaining nodes elect a primary without the removed nodes, and that it has every row. */
    private static void elect(Incident incident, InsertLoad load) throws SQLException {
        LocalCluster cluster = incident.cluster();
        cluster.crash(incident.primary(), "host");
        ClusterStatus after = cluster.await(
                "another primary than " + incident.primary(),
                Incident.WRITABLE,
                now -> now.isQuorum()
                        && now.primary().filter(List.of("n5", "n6")::contains).isPresent()
                        && now.established().isPresent());
        try (ServerProbe probe = cluster.probe(after.primary().orElseThrow())) {
            assertThat(new TreeSet<>(probe.ids(load.table())))
                    .containsAll(load.acknowledgements().ids());
        }
    }

    /**
     * Adds a node and returns its name. The join is retried, because a failed node is waited for until the primary has
     * noticed the failure.
     */
    private static String join(LocalCluster cluster, String... options) {
        StringBuilder name = new StringBuilder();
        cluster.awaitThat("a node joins " + List.of(options), JOIN_TIMEOUT, () -> {
            ProgramRun run = cluster.run("join", options);
            name.append(run.exitCode() == 0 ? run.stdout().strip() : "");
            return run.exitCode() == 0;
        });
        return name.toString();
    }
}
