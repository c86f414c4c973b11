package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.ServersUnderTest;
import io.quorate.agent.core.server.Upstream;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Lsn;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Adapts the fake servers to the contract tests. Fakes react immediately, so nothing is awaited. */
public record FakesUnderTest(FakeServers world, List<FakePostgresServer> servers) implements ServersUnderTest {
    static FakesUnderTest create() {
        FakeServers world = new FakeServers();
        return new FakesUnderTest(
                world,
                List.of(
                        world.add(ClusterStates.NODE_A),
                        world.add(ClusterStates.NODE_B),
                        world.add(ClusterStates.NODE_C)));
    }

    @Override
    public PostgresServer server(int index) {
        return servers.get(index);
    }

    @Override
    public Upstream upstream(int index) {
        FakePostgresServer server = servers.get(index);
        return FakeServers.upstream(server.node(), server.observe().epoch());
    }

    @Override
    public Commit commit(int index) {
        return new Written(servers.get(index), servers.get(index).write(0x100));
    }

    @Override
    public void assertStaysWaiting(Commit commit) {
        assertThat(commit.isAcknowledged()).isFalse();
    }

    /** Does nothing, because fakes have no unflushed data. */
    @Override
    public void writeWithoutFlush(int index) {}

    @Override
    public void losePower(int index) {
        assertThat(servers.get(index).killBy("a loss of power")).isTrue();
    }

    @Override
    public void delayReplay(int index, boolean isDelayed) {
        servers.get(index).delayReplay(isDelayed);
    }

    @Override
    public void garblePromise(int index) {
        world.garblePromise(servers.get(index).node());
    }

    @Override
    public void await(BooleanSupplier condition, Supplier<String> description) {
        assertThat(condition.getAsBoolean()).as(description).isTrue();
    }

    @Override
    public void close() {}

    /** A commit on a fake server. */
    private record Written(FakePostgresServer primary, FakeCommit commit) implements Commit {
        @Override
        public boolean isAcknowledged() {
            return primary.hasAcknowledged(commit);
        }

        @Override
        public boolean isVisible() {
            return primary.shows(commit);
        }

        @Override
        public Lsn end() {
            return commit.at().lsn();
        }
    }
}
