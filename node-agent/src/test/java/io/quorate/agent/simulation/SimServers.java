package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.PromiseInMemory;
import io.quorate.agent.core.server.ServersUnderTest;
import io.quorate.agent.core.server.Upstream;
import io.quorate.consensus.model.Lsn;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The servers of a simulated cluster without agents. Simulated time advances while a test waits for an operation or a
 * condition.
 */
public final class SimServers implements ServersUnderTest {
    private static final long LONGEST_WAIT = 60_000 * Dice.MS;
    private static final long SETTLE_TIME = 10_000 * Dice.MS;

    private final World world = new World(1, ClusterProfile.defaults(3), Parts.REAL);
    private final SimThreads threads = new SimThreads(new SimProcess(world.events()), world.events(), () -> {});
    private final ExecutorService operations = threads.single("operation");
    private final List<Host> hosts = List.copyOf(world.hosts());
    private final List<PostgresServer> servers;

    SimServers() {
        world.check().disableAll();
        servers = hosts.stream()
                .map(host -> new SimServerPort(host.postgres(), world, threads, world.dice()))
                .map(this::blockingProxy)
                .toList();
    }

    /** Wraps the port so that each call that takes time runs as an operation while simulated time advances. */
    private PostgresServer blockingProxy(SimServerPort port) {
        return (PostgresServer) Proxy.newProxyInstance(
                PostgresServer.class.getClassLoader(),
                new Class<?>[] {PostgresServer.class},
                (proxy, method, arguments) -> method.getReturnType() == ActionResult.class
                        ? result(() -> method.invoke(port, arguments))
                        : method.invoke(port, arguments));
    }

    private Object result(Callable<Object> operation) throws ExecutionException, InterruptedException {
        Future<Object> result = operations.submit(operation);
        await(result::isDone, () -> "the operation ends: " + world);
        return result.get();
    }

    @Override
    public PostgresServer server(int index) {
        return servers.get(index);
    }

    SimPostgres postgres(int index) {
        return hosts.get(index).postgres();
    }

    @Override
    public Upstream upstream(int index) {
        SimPostgres server = postgres(index);
        return new Upstream(server.node, server.node.name(), 5432, server.disk.epoch);
    }

    @Override
    public Commit commit(int index) {
        return new Write(postgres(index));
    }

    @Override
    public void assertStaysWaiting(Commit commit) {
        pass(
                SETTLE_TIME,
                () -> assertThat(commit.isAcknowledged()).as(world::toString).isFalse());
    }

    private void pass(long nanos, Runnable afterEachEvent) {
        long end = world.events().now() + nanos;
        while (world.events().next(end)) {
            afterEachEvent.run();
        }
    }

    @Override
    public void writeWithoutFlush(int index) {
        postgres(index).writeLazily();
        pass(SETTLE_TIME, () -> {});
    }

    @Override
    public void losePower(int index) {
        postgres(index).kill();
        postgres(index).disk.losePower();
    }

    @Override
    public void delayReplay(int index, boolean isDelayed) {
        postgres(index).pauseReplay(isDelayed);
    }

    @Override
    public void garblePromise(int index) {
        postgres(index).disk.promise = PromiseInMemory.GARBLED;
    }

    @Override
    public void await(BooleanSupplier condition, Supplier<String> description) {
        long end = world.events().now() + LONGEST_WAIT;
        while (!condition.getAsBoolean()) {
            assertThat(world.events().next(end)).as(description).isTrue();
        }
    }

    @Override
    public void close() {
        threads.kill();
    }

    /** A write by a connected client. */
    private static final class Write implements Commit {
        private final SimPostgres primary;
        private final Wal record;
        private boolean isAcknowledged;

        Write(SimPostgres primary) {
            assertThat(primary.takesWrites() && primary.admitsClients())
                    .as(primary.toString())
                    .isTrue();
            this.primary = primary;
            primary.write(1, isDone -> isAcknowledged = isDone);
            record = primary.disk.wal;
        }

        @Override
        public boolean isAcknowledged() {
            return isAcknowledged;
        }

        @Override
        public boolean isVisible() {
            return record.isPrefixOf(primary.visible());
        }

        @Override
        public Lsn end() {
            return record.end().lsn();
        }
    }
}
