package io.quorate.agent;

import io.quorate.agent.api.ServerOrders;
import io.quorate.agent.backup.BackupKeeper;
import io.quorate.agent.loop.AgentLoop;
import io.quorate.agent.observation.ServerRequest;
import io.quorate.agent.peer.StatusBoard;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.Findings;
import io.quorate.agent.postgres.KnownBackups;
import io.quorate.agent.postgres.ServerFigures.PendingRestart;
import io.quorate.agent.postgres.UpgradeOrder;
import io.quorate.agent.upgrade.ServerUpgrade;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** What operators ask of this node's server, brought to the loop. */
final class NodeOrders implements ServerOrders, AutoCloseable {
    private final AgentLoop loop;
    private final Optional<ServerUpgrade> upgrade;
    private final BackupKeeper backups;

    NodeOrders(NodeId self, AgentLoop loop, ClusterLog log, Proposals proposals, StatusBoard board, LocalServer local) {
        this.loop = loop;
        this.backups = BackupKeeper.start(self, log, board, local.backups());
        this.upgrade =
                local.server().upgrade().map(port -> new ServerUpgrade(self, log, proposals, port, loop::restart));
    }

    @Override
    public CompletableFuture<ActionResult<List<PendingRestart>>> give(ServerRequest order) {
        return loop.order(order);
    }

    @Override
    public CompletableFuture<ActionResult<Findings>> upgrade(
            UpgradeOrder order, boolean isTrial, String requestedBy, Consumer<String> phases) {
        return upgrade.map(run -> run.run(order, isTrial, requestedBy, phases))
                .orElseGet(() -> ServerOrders.super.upgrade(order, isTrial, requestedBy, phases));
    }

    @Override
    public CompletableFuture<ActionResult<KnownBackups>> backups() {
        return backups.list();
    }

    @Override
    public CompletableFuture<ActionResult<String>> backUp(Optional<String> type, Consumer<String> phases) {
        return backups.backUp(type, phases);
    }

    @Override
    public CompletableFuture<ActionResult<String>> createStanza(Consumer<String> phases) {
        return backups.createStanza(phases);
    }

    @Override
    public CompletableFuture<ActionResult<String>> prove(Consumer<String> phases) {
        return backups.prove(phases);
    }

    @Override
    public void close() {
        backups.close();
        upgrade.ifPresent(ServerUpgrade::close);
    }
}
