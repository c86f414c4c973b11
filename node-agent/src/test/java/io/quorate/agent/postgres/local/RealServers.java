package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.ServersUnderTest;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.StandInServer;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Real servers for the contract tests. Each client commits one table. */
public record RealServers(TestServers servers, WaitingClients clients) implements ServersUnderTest {
    static RealServers create() throws IOException {
        return new RealServers(TestServers.create(3), new WaitingClients());
    }

    @Override
    public PostgresServer server(int index) {
        return servers.node(index).server();
    }

    @Override
    public Upstream upstream(int index) {
        return servers.node(index).asUpstream();
    }

    @Override
    public void initialise(int index) {
        servers.initialise(servers.node(index));
    }

    @Override
    public Commit commit(int index) {
        TestServer primary = servers.node(index);
        WaitingClients.Client client = clients.commit(primary);
        servers.await(
                () -> client.isAcknowledged() || client.isWaiting(primary),
                () -> "the commit is acknowledged or waits: " + client);
        return new RealCommit(primary, client);
    }

    @Override
    public void assertStaysWaiting(Commit commit) {
        RealCommit real = (RealCommit) commit;
        // Verify twice that every streaming standby has confirmed all current WAL, and that the client still has no
        // acknowledgement.
        for (int i = 0; i < 2; i++) {
            Lsn end = real.end();
            servers.await(
                    () -> real.primary
                            .query("SELECT pid::text FROM pg_stat_replication"
                                    + " WHERE flush_lsn IS NULL OR flush_lsn < '" + end + "'")
                            .isEmpty(),
                    () -> "every standby has confirmed " + end);
            assertThat(real.client.isWaiting(real.primary))
                    .as(real.client.toString())
                    .isTrue();
        }
        assertThat(real.isAcknowledged()).isFalse();
    }

    /** Stops all background processes that would flush WAL, until the server is killed, and then writes a record. */
    @Override
    public void writeWithoutFlush(int index) {
        TestServer primary = servers.node(index);
        primary.query("SELECT pid::text FROM pg_stat_activity"
                        + " WHERE backend_type IN ('walwriter', 'checkpointer', 'background writer')")
                .forEach(pid -> StandInServer.stop(Long.parseLong(pid)));
        primary.execute("SELECT set_config('synchronous_commit', 'off', false),"
                + " pg_logical_emit_message(true, 'test', 'this is not flushed')");
    }

    @Override
    public void losePower(int index) {
        assertThat(servers.node(index).processes().killAll(TestServers.OPERATION_LIMIT))
                .isTrue();
    }

    @Override
    public void delayReplay(int index, boolean isDelayed) {
        TestServer standby = servers.node(index);
        standby.execute("ALTER SYSTEM SET recovery_min_apply_delay = '" + (isDelayed ? "1h" : "0") + "'");
        standby.execute("SELECT pg_reload_conf()");
    }

    @Override
    public void garblePromise(int index) {
        servers.node(index).corruptPromise();
    }

    @Override
    public void await(BooleanSupplier condition, Supplier<String> description) {
        servers.await(condition, description);
    }

    @Override
    public void close() throws IOException {
        servers.close();
        clients.close();
    }

    /** A commit by an application session. */
    private record RealCommit(TestServer primary, WaitingClients.Client client) implements Commit {
        @Override
        public boolean isAcknowledged() {
            return client.isAcknowledged();
        }

        @Override
        public boolean isVisible() {
            return client.isSeenOn(primary);
        }

        @Override
        public Lsn end() {
            return Lsn.parse(
                    primary.query("SELECT pg_current_wal_flush_lsn()::text").get(0));
        }
    }
}
