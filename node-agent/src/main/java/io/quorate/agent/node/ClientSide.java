package io.quorate.agent.node;

import io.grpc.BindableService;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.events.Journal;
import io.quorate.agent.http.Answers;
import io.quorate.agent.http.HttpServer;
import io.quorate.agent.http.ui.Page;
import io.quorate.agent.http.ui.Sight;
import io.quorate.agent.loop.StatusSink;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.routing.PoolService;
import io.quorate.agent.routing.Pools;
import io.quorate.agent.routing.RoleHook;
import io.quorate.agent.rpc.ApiIdentity;
import io.quorate.agent.rpc.ClusterViews;
import io.quorate.agent.rpc.ListenException;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Tells what the loop says of this node to all that lead clients to it, too: pools, load balancers, the operator's hook. Serves the page. */
public final class ClientSide implements StatusSink, AutoCloseable {
    /** Whoever has stopped the node waits for it. */
    private static final Duration LONGEST_LAST_CALL = Duration.ofSeconds(10);

    private final AgentConfig config;
    private final ClusterLog log;
    private final StatusSink agents;
    private final Pools pools;
    private final Optional<RoleHook> hook;
    private final List<HttpServer> servers = new CopyOnWriteArrayList<>();
    private volatile Optional<Page> page = Optional.empty();

    /** Owned by the loop thread. */
    private Optional<NodeStatus> last = Optional.empty();

    public ClientSide(AgentConfig config, ClusterLog log, StatusSink agents, Journal journal) {
        this.config = config;
        this.log = log;
        this.agents = agents;
        this.pools = new Pools(() -> log.applied().state(), agents::others, journal, System::nanoTime);
        this.hook = config.hooks()
                .onRoleChange()
                .filter(program -> config.postgres().isPresent())
                .map(program ->
                        RoleHook.start(program, config.hooks().timeout(), config.cluster(), config.node(), journal));
    }

    public BindableService service() {
        return new PoolService(pools);
    }

    /**
     * @param snapshots makes one for each thread that asks
     * @return what ends the listening, before the loop ends
     */
    public AutoCloseable listen(Supplier<NodeSnapshots> snapshots, ApiIdentity identity, ClusterViews views)
            throws ListenException {
        Optional<Address> http = config.listen().http();
        if (http.isPresent()) {
            Page shown = Page.start(identity, () -> Sight.of(views.now(), views::vantage), System::nanoTime);
            page = Optional.of(shown);
            Answers answers = new Answers(snapshots.get(), shown);
            servers.add(HttpServer.start(http.get().toSocketAddress(), "listen.http", answers));
        }
        Optional<Address> role = config.listen().role();
        if (role.isPresent()) {
            servers.add(HttpServer.startForRole(role.get().toSocketAddress(), "listen.role", snapshots.get()));
        }
        return this::stopListening;
    }

    @Override
    public void publish(NodeStatus status, boolean atOnce) {
        agents.publish(status, atOnce);
        pools.see(status);
        hook.ifPresent(program -> program.see(status, log.applied().state().lastEpoch()));
        if (last.filter(before -> isSameForClients(before, status)).isEmpty()) {
            servers.forEach(HttpServer::changed);
        }
        last = Optional.of(status);
    }

    private static boolean isSameForClients(NodeStatus before, NodeStatus now) {
        return before.isAlike(now)
                && before.admitsClients().equals(now.admitsClients())
                && before.holdsLease() == now.holdsLease();
    }

    @Override
    public Map<NodeId, SeenStatus> others() {
        return agents.others();
    }

    @Override
    public boolean pausePools(long switchover, Consumer<String> phase) {
        return pools.pause(switchover, phase);
    }

    /** The node's server has stopped for good. The agent still takes part while the hook is told. */
    public void serverStopped() throws InterruptedException {
        if (hook.isPresent()) {
            hook.get().awaitLastCall(log.applied().state().lastEpoch(), LONGEST_LAST_CALL);
        }
    }

    private void stopListening() {
        pools.close();
        servers.forEach(HttpServer::close);
        servers.clear();
        page.ifPresent(Page::close);
        page = Optional.empty();
    }

    @Override
    public void close() {
        stopListening();
        hook.ifPresent(RoleHook::close);
    }
}
