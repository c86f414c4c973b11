package io.quorate.consensus.ratis;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.ratis.RatisNodes.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.LogHealth;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.needs.Requires;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a snapshot from the leader survives a power loss, because the log that it replaces is gone. The test is
 * skipped where no disk can be mounted.
 */
@Tag("damage")
@Requires(
        root = true,
        tools = {"e2fsprogs", "xfsprogs"})
class InstalledSnapshotIT {
    @TempDir
    static Path root;

    @AfterAll
    static void awaitClosed() {
        RatisNodes.awaitClosed();
    }

    @Test
    void a_node_that_loses_power_after_it_was_sent_a_snapshot_starts_again() throws Exception {
        try (PowerlessDisk disk = PowerlessDisk.in(root.resolve("power"));
                RatisNodes nodes = new RatisNodes(root, RatisNodes.SOON_PURGED)) {
            nodes.startAll(NODES);
            nodes.awaitEqualStates(nodes.apply(new ClusterCommand.FoundCluster(
                    "orders", List.of(data(NODE_A), data(NODE_B), data(NODE_C)), ClusterSettings.DEFAULT)));
            NodeId node = nodes.other(nodes.awaitLeader());
            nodes.stop(node);
            disk.moveOntoDisk(nodes.settings(node).directory());
            nodes.writeBeyondSnapshots();
            nodes.start(node);
            nodes.awaitEqualStates(nodes.apply(new ClusterCommand.Observe()));

            disk.losePower();
            nodes.stop(node);
            disk.restorePower();
            nodes.start(node);

            nodes.awaitEqualStates(nodes.apply(new ClusterCommand.Observe()));
            assertThat(nodes.log(node).health()).isEqualTo(new LogHealth.Healthy());
            nodes.stop(node);
        }
    }
}
