package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogStateMachineTest {
    private static final int ATTEMPTS = 10;
    private static final int FIRST = ClusterState.FIRST_FORMAT_VERSION;
    private static final int LATEST = ClusterState.FORMAT_VERSION;
    private static final AppliedState APPLIED = new AppliedState(10, ClusterStates.healthy());

    @TempDir
    Path directory;

    /** Ratis can do both concurrently: one on the apply thread, and one on the thread of the leader's call. */
    @Test
    void a_snapshot_that_concurrently_replaces_one_of_a_later_format_has_that_format() throws Exception {
        for (int i = 0; i < ATTEMPTS; i++) {
            StoredFormat format = new StoredFormat();
            try (RaftStorage storage = storage(directory.resolve("attempt-" + i))) {
                LogStateMachine machine = started(format, storage);
                Path arrived = storage.getStorageDir().getTmpDir().toPath().resolve("snapshot.1_20");
                Files.createDirectories(arrived.getParent());
                SnapshotFile.write(arrived, new AppliedState(20, APPLIED.state()), FIRST);

                CompletableFuture<Void> taken = CompletableFuture.runAsync(() -> {
                    format.require(LATEST);
                    take(machine);
                });
                machine.pause();
                taken.join();

                assertThat(SnapshotFile.read(arrived).requiredFormat())
                        .as("attempt " + i)
                        .isGreaterThanOrEqualTo(format.stored());
            }
        }
    }

    private static RaftStorage storage(Path root) throws IOException {
        RaftStorage storage = RaftStorage.newBuilder()
                .setDirectory(root.toFile())
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setStorageFreeSpaceMin(SizeInBytes.ONE_KB)
                .build();
        storage.initialize();
        return storage;
    }

    private static LogStateMachine started(StoredFormat format, RaftStorage storage) throws IOException {
        LogEvents noEvents = new LogEvents() {
            @Override
            public void changed() {}

            @Override
            public void died(String reason) {
                throw new IllegalStateException(reason);
            }
        };
        Replica replica = new Replica(noEvents);
        LogMarker empty = LogMarker.of(new LogMarker.Identity(UUID.randomUUID(), 1), LogCondition.INTACT);
        MarkerWriter marker = new MarkerWriter(
                storage.getStorageDir().getRoot().toPath().resolve("marker"),
                storage.getStorageDir().getRoot().toPath(),
                empty,
                noEvents);
        LogStateMachine machine = new LogStateMachine(replica, format, marker, noEvents);
        machine.initialize(named(), RaftGroupId.randomId(), storage);
        replica.restore(APPLIED);
        machine.notifyTermIndexUpdated(1, APPLIED.index());
        return machine;
    }

    /** Returns a stub server, because the state machine needs only its name. */
    private static RaftServer named() {
        return (RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(),
                new Class<?>[] {RaftServer.class},
                (proxy, method, arguments) -> RaftPeerId.valueOf("node-a"));
    }

    private static void take(LogStateMachine machine) {
        try {
            machine.takeSnapshot();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
