package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.agent.postgres.archive.BackedUpServer;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.common.CloneOptions;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A primary with a backup repository and a node to rebuild, with the cluster view that its agent would have. */
abstract class RebuildFixture {
    static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    static final CloneOptions FROM_BACKUP = new CloneOptions("backup", "", false);
    static final CloneOptions IN_PLACE = new CloneOptions("", "", true);

    final BackedUpServer backedUp = new BackedUpServer(3);
    final TestServers servers = backedUp.servers;
    final TestServer primary = backedUp.primary;
    final TestServer node = servers.node(1);
    final TestServer standby = servers.node(2);
    final List<Promotion> history = new ArrayList<>();
    final Map<String, String> parameters = new HashMap<>(backedUp.parameters());

    RebuildFixture() throws IOException {}

    @BeforeEach
    void startPrimary() throws Exception {
        backedUp.start("job-retry=0\n");
        record(new Promoted(new Timeline(2), new Timeline(1), new Lsn(1)));
        node.restartAgent(UnfinishedRejoin.Hook.NONE);
    }

    @AfterEach
    void stop() throws IOException {
        backedUp.close();
    }

    void record(Promoted promoted) {
        history.add(new Promotion(
                new Epoch(promoted.timeline().number()),
                1,
                primary.settings().node(),
                promoted.timeline(),
                promoted.parentTimeline(),
                promoted.forkLsn(),
                "test",
                0));
    }

    /** Returns a view in which the standby streams, whether or not its server runs. */
    ClusterView view() {
        NodeId holder = primary.settings().node();
        TestCluster cluster = TestCluster.healthy()
                .lease(holder, history.getLast().timeline().number())
                .reports(StatusBuilder.primary(holder.name()))
                .reports(StatusBuilder.standby(standby.settings().node().name(), holder.name()));
        PostgresSettings settings = new PostgresSettings(parameters, List.of(), List.of());
        ClusterState state = cluster.state()
                .change()
                .members(Stream.of(primary, node, standby)
                        .map(TestServer::settings)
                        .map(each -> new Member(
                                each.node(),
                                MemberKind.DATA,
                                "127.0.0.1:1",
                                "127.0.0.1:2",
                                "127.0.0.1:" + each.port(),
                                50,
                                1))
                        .toList())
                .history(history)
                .systemIdentifier(DataDirectoryProbe.systemIdentifier(
                        primary.server().context().files()))
                .settingsVersions(List.of(new SettingsVersion(1, settings, "test", 0)))
                .build();
        return new ClusterView(state, cluster.statuses(), TestCluster.REACHABLE_WITHIN);
    }

    ActionResult<Void> reinit(CloneOptions options) {
        return rebuild(view(), Optional.of(options));
    }

    /** Runs the clone that a restarted agent starts by itself. */
    ActionResult<Void> cloneAutomatically() {
        node.restartAgent(UnfinishedRejoin.Hook.NONE);
        return rebuild(view(), Optional.empty());
    }

    ActionResult<Void> rebuild(ClusterView view, Optional<CloneOptions> request) {
        return node.server().rebuilder().orElseThrow().rebuild(view, request, LIMIT, () -> {});
    }

    String label() throws IOException {
        return Files.readString(node.dataFile("backup_label"));
    }

    void assertCatchesUp() {
        servers.startStandby(node, primary);
        primary.execute("INSERT INTO t SELECT max(id) + 1 FROM t");
        String sum = "SELECT sum(id) FROM t";
        servers.await(() -> node.query(sum).equals(primary.query(sum)), () -> "the node has all rows");
    }

    ServerFiles files() {
        return node.server().context().files();
    }

    List<Path> retained() throws IOException {
        return new RetainedDirectories(files()).moved();
    }

    /** Damages a file of the backup without changing its size, so that only a restore notices. */
    void corruptBackup() throws IOException {
        Path file = backedUp.file("backup", "pg_control");
        Files.write(file, new byte[(int) Files.size(file)]);
    }
}
