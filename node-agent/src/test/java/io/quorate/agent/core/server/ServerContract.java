package io.quorate.agent.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * Provides the setup that all {@link PostgresServer} contract tests share: a primary, and standbys that stream from it.
 */
public abstract class ServerContract {
    static final Duration LIMIT = Duration.ofSeconds(60);

    /** The epoch in which the first server is primary. */
    static final Epoch EPOCH = new Epoch(3);

    ServersUnderTest servers;

    /** Creates three servers with empty data directories. */
    protected abstract ServersUnderTest create() throws Exception;

    @BeforeEach
    void createServers() throws Exception {
        servers = create();
    }

    @AfterEach
    void closeServers() throws Exception {
        servers.close();
    }

    final PostgresServer a() {
        return servers.server(0);
    }

    final PostgresServer b() {
        return servers.server(1);
    }

    final NodeId node(int index) {
        return servers.upstream(index).node();
    }

    /** Makes the first server a primary that serves clients on timeline 2 and has no synchronous standbys. */
    final void makePrimary() {
        makePrimary(SyncSet.ASYNCHRONOUS);
    }

    final void makePrimary(SyncSet set) {
        servers.initialise(0);
        done(a().startFenced(LIMIT));
        done(a().promote(new Timeline(2), EPOCH, set, () -> true, LIMIT));
        done(a().prepareForClients(LIMIT));
        done(a().reconcileSlots(Set.of(node(1), node(2)), LIMIT));
        done(a().admitClients(LIMIT));
    }

    /** Makes the given server a standby that streams from the first server. */
    final void makeStandby(int index) {
        PostgresServer standby = servers.server(index);
        done(standby.cloneFrom(servers.upstream(0), LIMIT));
        assertThat(observe(standby).process()).as("a clone is not started").isEqualTo(ServerProcess.DOWN);
        done(standby.startFenced(LIMIT));
        done(standby.follow(servers.upstream(0), LIMIT));
        awaitStreaming(index);
    }

    final void awaitStreaming(int index) {
        PostgresServer standby = servers.server(index);
        servers.await(() -> standby.observe().receiver().isStreaming(), () -> "streams: " + standby.observe());
    }

    /** Returns the first server as an upstream that is primary in the given epoch. */
    final Upstream upstreamIn(Epoch epoch) {
        Upstream upstream = servers.upstream(0);
        return new Upstream(upstream.node(), upstream.host(), upstream.port(), epoch);
    }

    static ServerObservation observe(PostgresServer server) {
        return TestServers.observe(server);
    }

    static <T> T done(ActionResult<T> result) {
        assertThat(result).isInstanceOf(ActionResult.Done.class);
        return ((ActionResult.Done<T>) result).value();
    }

    static void failed(ActionResult<?> result) {
        assertThat(result).isInstanceOf(ActionResult.Failed.class);
    }
}
