package io.quorate.agent.core.decision.standbycluster;

import static io.quorate.agent.core.decision.operator.TestCluster.A;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Builds the surveys of a standby cluster whose own last timeline is 5. By default, its nodes are at 1100 on timeline 6. */
final class TestSurveys {
    static final SourceHost SILENT = new SourceHost.Unknown("s2:5432", "does not respond", SourceHost.Cause.SILENT);
    static final SourceHost REFUSING = new SourceHost.Unknown("s2:5432", "rejects the login", SourceHost.Cause.ERROR);

    final TestCluster cluster = TestCluster.healthy().withoutHolder(true).notEstablished();
    Optional<WalPosition> demotedAt = Optional.empty();
    int format = ClusterState.FORMAT_VERSION;
    private Optional<SourceServer> upstream = Optional.empty();

    TestSurveys() {
        nodesAt(6, 1100);
    }

    void nodesAt(long timeline, long lsn) {
        cluster.state().members().keySet().forEach(node -> cluster.reports(node(node, timeline, lsn)));
    }

    static StatusBuilder node(NodeId node, long timeline, long lsn) {
        return StatusBuilder.standby(node.name(), Source.NODE.name())
                .state(NodeState.CATCHING_UP)
                .position(timeline, lsn)
                .replayed(lsn);
    }

    void recorded(SourceHost.Known host) {
        upstream = Optional.of(host.server());
    }

    /** Records what an agent would report after this answer. */
    void record(SourceHost host) {
        upstream = Optional.of(of(host).report().orElseThrow().server());
    }

    SourceSurvey of(SourceHost... hosts) {
        ClusterState state = cluster.state()
                .change()
                .formatVersion(format)
                .vacancy(Optional.empty())
                .standby(Optional.of(new StandbyCluster(
                        StandbyCluster.Phase.FOLLOWING, ClusterStates.SOURCE, TestCluster.EPOCH, upstream, demotedAt)))
                .build();
        return new SourceSurvey(
                new ClusterView(state, cluster.statuses(), TestCluster.REACHABLE_WITHIN), List.of(hosts));
    }

    static WalPosition at(long timeline, long lsn) {
        return new WalPosition(new Timeline(timeline), new Lsn(lsn));
    }

    static SourceHost.Known primary(String name, WalPosition end) {
        return host(new SourceServer(name + ":5432", true, end, List.of()), Set.of(), Optional.empty());
    }

    static SourceHost.Known standby(String name, WalPosition end, WalPosition... forks) {
        return host(new SourceServer(name + ":5432", false, end, List.of(forks)), Set.of(), Optional.empty());
    }

    static SourceHost.Known relay(WalPosition end) {
        return host(standby("s1", end).server().withRelay(true), Set.of(), Optional.empty());
    }

    /** Returns a server without Quorate that streams from node-a. */
    static SourceHost.Known follower(WalPosition end) {
        return host(standby("s1", end).server(), Set.of(A), Optional.empty());
    }

    /** Returns a node of a demoted Quorate cluster. */
    static SourceHost.Known demoted(WalPosition end, WalPosition checkpoint) {
        return host(standby("s1", end).server(), Set.of(A), Optional.of(checkpoint));
    }

    private static SourceHost.Known host(SourceServer server, Set<NodeId> follows, Optional<WalPosition> checkpoint) {
        return new SourceHost.Known(server, StatusBuilder.SYSTEM, 15, checkpoint.isPresent(), follows, checkpoint);
    }
}
