package io.quorate.agent.postgres.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.datadir.DataIncarnation;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how the agent determines who owns the data directory. FenceIT tests the case of a running server of the
 * cluster.
 */
@Timeout(60)
class DataDirectoryOwnershipTest {
    private static final long CLUSTER_SYSTEM = 7_000_000_000_000_000_001L;
    private static final long FOREIGN_SYSTEM = 7_000_000_000_000_000_002L;

    @TempDir
    private Path directory;

    private StandInServer server;
    private Path state;
    private StandingFence fence;

    @BeforeEach
    void create_a_preexisting_directory() throws IOException {
        server = new StandInServer(directory);
        state = Files.createDirectory(directory.resolve("state"));
        fence = new StandingFence(server.dataDirectory());
        writeControl(FOREIGN_SYSTEM);
    }

    @AfterEach
    void kill_remaining_processes() {
        server.close();
    }

    @Test
    void preexisting_data_is_left_alone_unless_it_may_be_adopted() throws Exception {
        assertThat(data(false).check())
                .get()
                .asString()
                .contains("existed before Quorate was set up. It is left untouched: ", "postgres.adopt to true");

        DataDirectoryOwnership adoptable = data(true);
        assertThat(adoptable.check()).isEmpty();
        assertThat(adoptable.isForeign()).as("until an agent starts them").isTrue();

        assertThatThrownBy(adoptable::requireOwned)
                .isInstanceOf(OperationNotStarted.class)
                .hasMessageContaining("yet");
        assertThat(fence.isMarked()).isFalse();

        adoptable.acquire();

        assertThat(fence.isRaised()).isTrue();
        assertThat(adoptable.isForeign()).isFalse();
        assertThat(data(false).check()).as("for the next agent").isEmpty();
        assertThat(data(false).isForeign()).isFalse();
    }

    @Test
    void nothing_is_adopted_while_a_foreign_server_runs() throws Exception {
        server.startPostmaster();
        DataDirectoryOwnership data = data(true);

        assertThat(data.check()).get().asString().contains("left untouched, as is the server running in it");
        assertThat(data.isForeign()).isTrue();
        assertThatThrownBy(data::acquire)
                .isInstanceOf(OperationNotStarted.class)
                .hasMessageContaining("left untouched");
        assertThat(fence.isMarked()).isFalse();
    }

    /** The owner starts the server between the last check and the creation of the fence. */
    @Test
    void a_server_that_is_started_in_the_moment_of_an_adoption_keeps_its_data() throws IOException {
        AtomicInteger checks = new AtomicInteger();
        DataDirectoryOwnership data = new DataDirectoryOwnership(server.dataDirectory(), state, true, () -> {
            if (fence.hasNoSignalFiles()) {
                checks.incrementAndGet();
            } else {
                server.startPostmaster();
            }
            return new DataDirectoryProcesses(server.dataDirectory());
        });

        assertThatThrownBy(data::acquire)
                .isInstanceOf(OperationNotStarted.class)
                .hasMessageContaining("a server has just been started");

        assertThat(checks).hasPositiveValue();
        assertThat(fence.hasNoSignalFiles()).isTrue();
        assertThat(data.isForeign()).isTrue();
    }

    @Test
    void a_foreign_standby_is_not_adopted() throws Exception {
        Files.createFile(server.dataDirectory().resolve("standby.signal"));

        assertThat(data(true).check()).isPresent();
    }

    @Test
    void detached_data_is_left_alone_even_if_adoption_is_enabled() throws Exception {
        fence.restore();
        startedHere();
        DataDirectoryOwnership data = data(true);
        data.setClusterSystem(FOREIGN_SYSTEM);
        assertThat(data.check()).isEmpty();

        fence.removePermanently();

        assertThat(data.check())
                .get()
                .asString()
                .contains("detached by an earlier Quorate version", "or was placed there manually");
        assertThat(data(true).check()).as("for the next agent").isPresent();
    }

    /** An operator removed the fence to get a writable server, or fsck removed it. */
    @Test
    void data_that_has_lost_its_fence_still_belongs_to_the_cluster_even_if_it_is_moved() throws Exception {
        startedHere();
        fence.restore();
        assertThat(incarnation(server.dataDirectory()).read()).isPresent();
        fence.removePermanently();
        server.startPostmaster();

        assertThat(data(false).check()).isEmpty();
        assertThat(data(false).isForeign()).isFalse();

        server.close();
        Path moved = Files.move(server.dataDirectory(), directory.resolve("moved"));
        assertThat(DataDirectoryOwnership.in(moved, state, false).check()).isEmpty();

        incarnation(moved).remove();
        assertThat(DataDirectoryOwnership.in(moved, state, false).check())
                .as("detached")
                .isPresent();
    }

    /** In that case the agent neither kills a foreign server nor discards the node's own incarnation record. */
    @Test
    void a_server_that_no_agent_started_is_left_alone_while_the_owner_is_unknown() throws Exception {
        startedHere();
        fence.restore();
        assertThat(incarnation(server.dataDirectory()).read()).isPresent();
        fence.removePermanently();
        Files.write(directory.resolve("data/global/pg_control"), new byte[3]);
        assertThat(data(false).isForeign()).as("nothing runs").isFalse();

        server.startPostmaster();
        DataDirectoryOwnership data = data(false);
        assertThat(data.isForeign()).isTrue();
        assertThat(data.isUnadoptable()).isTrue();

        writeControl(FOREIGN_SYSTEM);
        assertThat(data.check()).isEmpty();
        assertThat(data.isForeign()).as("the node's own, without its fence").isFalse();
    }

    /** The backup is of the same database system. Inspecting it does not make it the node's own. */
    @Test
    void an_unfenced_backup_restored_at_the_same_path_is_left_alone() throws Exception {
        startedHere();
        fence.restore();
        assertThat(incarnation(server.dataDirectory()).read()).isPresent();
        Files.move(server.dataDirectory(), directory.resolve("aside"));
        Files.createDirectory(server.dataDirectory());
        Files.writeString(server.dataDirectory().resolve("PG_VERSION"), "15\n");
        writeControl(FOREIGN_SYSTEM);

        assertThat(incarnation(server.dataDirectory()).read()).isEmpty();

        assertThat(data(false).check()).get().asString().contains("has no Quorate fence");
    }

    /** Earlier agent versions wrote an incarnation record for any data that they saw. */
    @Test
    void data_that_were_there_before_this_nodes_first_start_are_left_alone_also_with_a_record() throws Exception {
        fence.restore();
        assertThat(incarnation(server.dataDirectory()).read()).isPresent();
        fence.removePermanently();

        assertThat(data(false).check()).get().asString().contains("existed before Quorate was set up");
    }

    @Test
    void another_clusters_data_are_left_alone_also_behind_a_fence_and_before_the_log_is_read() throws Exception {
        fence.restore();
        startedHere();
        DataDirectoryOwnership data = data(true);
        assertThat(data.check()).isEmpty();

        data.setClusterSystem(CLUSTER_SYSTEM);

        assertThat(data.check())
                .get()
                .asString()
                .contains(Long.toString(FOREIGN_SYSTEM), Long.toString(CLUSTER_SYSTEM));
        assertThatThrownBy(data::acquire).isInstanceOf(OperationNotStarted.class);
        assertThat(data(true).isForeign()).as("for the next agent").isTrue();
    }

    /** The cluster's Raft log and data were removed, but the state directory was kept. */
    @Test
    void the_system_identifier_of_an_abandoned_cluster_is_cleared_when_a_new_one_is_created() throws Exception {
        Files.writeString(state.resolve("system_identifier"), CLUSTER_SYSTEM + "\n");
        DataDirectoryOwnership data = data(false);
        data.forgetSystem();
        fence.restore();

        assertThat(data.check()).isEmpty();
        assertThat(data(false).check()).as("for the next agent").isEmpty();
    }

    /** For example, another cluster's data directory on this machine was configured by mistake. */
    @Test
    void a_fenced_server_on_a_new_node_is_left_alone_until_the_raft_log_identifies_it() throws Exception {
        fence.restore();
        server.startPostmaster();
        DataDirectoryOwnership data = data(false);
        assertThat(data.check()).isPresent();

        data.setClusterSystem(FOREIGN_SYSTEM);

        assertThat(data.check()).isEmpty();
        assertThat(data.isForeign()).isFalse();
    }

    @Test
    void fenced_data_still_belongs_to_the_cluster_if_it_is_unreadable() throws Exception {
        fence.restore();
        Files.delete(directory.resolve("data/global/pg_control"));
        DataDirectoryOwnership data = data(false);
        data.setClusterSystem(CLUSTER_SYSTEM);
        assertThat(data.check()).isEmpty();

        fence.removePermanently();

        assertThat(data(true).check()).as("its owner cannot be determined").isPresent();
    }

    /** The node was abandoned, and other data was put at its path. */
    @Test
    void foreign_data_is_left_alone_after_an_aborted_operation() throws Exception {
        Files.writeString(state.resolve("unfinished"), "clone from node-b\n");
        assertThat(data(true).isForeign()).isTrue();

        Files.writeString(state.resolve("unfinished"), "initdb\n");
        assertThat(data(false).isForeign()).as("made by this node").isFalse();
        Files.createFile(server.dataDirectory().resolve("postmaster.opts"));
        assertThat(data(false).isForeign()).as("used by another server since").isTrue();
    }

    @Test
    void a_directory_without_a_database_has_no_owner() throws IOException {
        Files.delete(server.dataDirectory().resolve("PG_VERSION"));
        assertThat(data(false).isForeign()).isFalse();
        assertThat(DataDirectoryOwnership.in(directory.resolve("missing"), state, false)
                        .check())
                .isEmpty();
    }

    /** Returns the ownership check as a new agent creates it. */
    private DataDirectoryOwnership data(boolean mayAdopt) {
        return DataDirectoryOwnership.in(server.dataDirectory(), state, mayAdopt);
    }

    private DataIncarnation incarnation(Path data) {
        ServerFiles files = new ServerFiles(data, state);
        DurableFiles writer = DurableFiles.ownedBy(FileOwner.of(directory));
        return new DataIncarnation(
                files, writer, new UnfinishedRejoin(files, writer, UnfinishedRejoin.Hook.NONE), new Problems());
    }

    private void startedHere() throws IOException {
        Files.createFile(state.resolve("postgresql.conf"));
    }

    private void writeControl(long systemIdentifier) throws IOException {
        byte[] bytes = ByteBuffer.allocate(Long.BYTES)
                .order(ByteOrder.nativeOrder())
                .putLong(systemIdentifier)
                .array();
        Files.write(Files.createDirectories(directory.resolve("data/global")).resolve("pg_control"), bytes);
    }
}
