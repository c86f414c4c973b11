package io.quorate.agent.postgres.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.datadir.DataIncarnation;
import io.quorate.agent.postgres.datadir.NotBegun;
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
class OwnDataTest {
    private static final long CLUSTERS = 7_000_000_000_000_000_001L;
    private static final long OTHERS = 7_000_000_000_000_000_002L;

    @TempDir
    private Path directory;

    private StandInServer server;
    private Path state;
    private StandingFence fence;

    @BeforeEach
    void make_a_directory_that_was_there_before() throws IOException {
        server = new StandInServer(directory);
        state = Files.createDirectory(directory.resolve("state"));
        fence = new StandingFence(server.dataDirectory());
        writeControl(OTHERS);
    }

    @AfterEach
    void end_what_is_left() {
        server.close();
    }

    @Test
    void data_that_were_there_before_are_left_alone_unless_they_may_be_adopted() throws Exception {
        assertThat(data(false).look())
                .get()
                .asString()
                .contains("was there before Quorate. It is left alone: ", "postgres.adopt to true");

        OwnData adoptable = data(true);
        assertThat(adoptable.look()).isEmpty();
        assertThat(adoptable.areOthers()).as("until an agent starts them").isTrue();

        assertThatThrownBy(adoptable::require).isInstanceOf(NotBegun.class).hasMessageContaining("yet");
        assertThat(fence.isMarked()).isFalse();

        adoptable.take();

        assertThat(fence.stands()).isTrue();
        assertThat(adoptable.areOthers()).isFalse();
        assertThat(data(false).look()).as("for the next agent").isEmpty();
        assertThat(data(false).areOthers()).isFalse();
    }

    @Test
    void where_somebody_elses_server_runs_nothing_is_adopted() throws Exception {
        server.startPostmaster();
        OwnData data = data(true);

        assertThat(data.look()).get().asString().contains("left alone, and so is the server that runs there");
        assertThat(data.areOthers()).isTrue();
        assertThatThrownBy(data::take).isInstanceOf(NotBegun.class).hasMessageContaining("left alone");
        assertThat(fence.isMarked()).isFalse();
    }

    /** The owner starts the server between the last check and the creation of the fence. */
    @Test
    void a_server_that_is_started_in_the_moment_of_an_adoption_keeps_its_data() throws IOException {
        AtomicInteger looks = new AtomicInteger();
        OwnData data = new OwnData(server.dataDirectory(), state, true, () -> {
            if (fence.isPlaceFree()) {
                looks.incrementAndGet();
            } else {
                server.startPostmaster();
            }
            return new DataDirectoryProcesses(server.dataDirectory());
        });

        assertThatThrownBy(data::take).isInstanceOf(NotBegun.class).hasMessageContaining("has just started a server");

        assertThat(looks).hasPositiveValue();
        assertThat(fence.isPlaceFree()).isTrue();
        assertThat(data.areOthers()).isTrue();
    }

    @Test
    void a_standby_of_somebody_elses_is_not_adopted() throws Exception {
        Files.createFile(server.dataDirectory().resolve("standby.signal"));

        assertThat(data(true).look()).isPresent();
    }

    @Test
    void data_that_were_given_back_are_left_alone_also_where_others_may_be_adopted() throws Exception {
        fence.restore();
        startedHere();
        OwnData data = data(true);
        data.belongTo(OTHERS);
        assertThat(data.look()).isEmpty();

        fence.removeForGood();

        assertThat(data.look())
                .get()
                .asString()
                .contains("given back by an earlier release", "or somebody has put it there");
        assertThat(data(true).look()).as("for the next agent").isPresent();
    }

    /** An operator removed the fence to get a writable server, or fsck removed it. */
    @Test
    void data_that_have_lost_their_fence_stay_the_clusters_wherever_they_are_moved() throws Exception {
        startedHere();
        fence.restore();
        assertThat(incarnation(server.dataDirectory()).read()).isPresent();
        fence.removeForGood();
        server.startPostmaster();

        assertThat(data(false).look()).isEmpty();
        assertThat(data(false).areOthers()).isFalse();

        server.close();
        Path moved = Files.move(server.dataDirectory(), directory.resolve("moved"));
        assertThat(OwnData.in(moved, state, false).look()).isEmpty();

        incarnation(moved).remove();
        assertThat(OwnData.in(moved, state, false).look()).as("detached").isPresent();
    }

    /** In that case the agent neither kills a foreign server nor discards the node's own incarnation record. */
    @Test
    void while_nobody_can_tell_whose_data_these_are_a_server_that_no_agent_has_started_is_left_alone()
            throws Exception {
        startedHere();
        fence.restore();
        assertThat(incarnation(server.dataDirectory()).read()).isPresent();
        fence.removeForGood();
        Files.write(directory.resolve("data/global/pg_control"), new byte[3]);
        assertThat(data(false).areOthers()).as("nothing runs").isFalse();

        server.startPostmaster();
        OwnData data = data(false);
        assertThat(data.areOthers()).isTrue();
        assertThat(data.areLeftAlone()).isTrue();

        writeControl(OTHERS);
        assertThat(data.look()).isEmpty();
        assertThat(data.areOthers()).as("the node's own, without its fence").isFalse();
    }

    /** The backup is of the same database system. Inspecting it does not make it the node's own. */
    @Test
    void a_backup_that_was_restored_in_their_place_without_a_fence_is_left_alone() throws Exception {
        startedHere();
        fence.restore();
        assertThat(incarnation(server.dataDirectory()).read()).isPresent();
        Files.move(server.dataDirectory(), directory.resolve("aside"));
        Files.createDirectory(server.dataDirectory());
        Files.writeString(server.dataDirectory().resolve("PG_VERSION"), "15\n");
        writeControl(OTHERS);

        assertThat(incarnation(server.dataDirectory()).read()).isEmpty();

        assertThat(data(false).look()).get().asString().contains("has no fence");
    }

    /** Earlier agent versions wrote an incarnation record for any data that they saw. */
    @Test
    void data_that_were_there_before_this_nodes_first_start_are_left_alone_also_with_a_record() throws Exception {
        fence.restore();
        assertThat(incarnation(server.dataDirectory()).read()).isPresent();
        fence.removeForGood();

        assertThat(data(false).look()).get().asString().contains("was there before Quorate");
    }

    @Test
    void another_clusters_data_are_left_alone_also_behind_a_fence_and_before_the_log_is_read() throws Exception {
        fence.restore();
        startedHere();
        OwnData data = data(true);
        assertThat(data.look()).isEmpty();

        data.belongTo(CLUSTERS);

        assertThat(data.look()).get().asString().contains(Long.toString(OTHERS), Long.toString(CLUSTERS));
        assertThatThrownBy(data::take).isInstanceOf(NotBegun.class);
        assertThat(data(true).areOthers()).as("for the next agent").isTrue();
    }

    /** The cluster's Raft log and data were removed, but the state directory was kept. */
    @Test
    void the_system_of_a_cluster_that_was_given_up_is_forgotten_when_a_new_one_is_made() throws Exception {
        Files.writeString(state.resolve("system_identifier"), CLUSTERS + "\n");
        OwnData data = data(false);
        data.forgetSystem();
        fence.restore();

        assertThat(data.look()).isEmpty();
        assertThat(data(false).look()).as("for the next agent").isEmpty();
    }

    /** For example, another cluster's data directory on this machine was configured by mistake. */
    @Test
    void a_server_behind_a_fence_is_left_alone_where_this_node_has_never_had_data_until_the_log_tells()
            throws Exception {
        fence.restore();
        server.startPostmaster();
        OwnData data = data(false);
        assertThat(data.look()).isPresent();

        data.belongTo(OTHERS);

        assertThat(data.look()).isEmpty();
        assertThat(data.areOthers()).isFalse();
    }

    @Test
    void what_the_fence_marks_stays_the_clusters_when_it_cannot_be_read() throws Exception {
        fence.restore();
        Files.delete(directory.resolve("data/global/pg_control"));
        OwnData data = data(false);
        data.belongTo(CLUSTERS);
        assertThat(data.look()).isEmpty();

        fence.removeForGood();

        assertThat(data(true).look()).as("its owner cannot be determined").isPresent();
    }

    /** The node was abandoned, and other data was put at its path. */
    @Test
    void after_an_operation_that_was_broken_off_other_data_in_that_place_are_left_alone() throws Exception {
        Files.writeString(state.resolve("unfinished"), "clone from node-b\n");
        assertThat(data(true).areOthers()).isTrue();

        Files.writeString(state.resolve("unfinished"), "initdb\n");
        assertThat(data(false).areOthers()).as("made by this node").isFalse();
        Files.createFile(server.dataDirectory().resolve("postmaster.opts"));
        assertThat(data(false).areOthers()).as("used by another server since").isTrue();
    }

    @Test
    void a_place_without_a_database_is_nobodys() throws IOException {
        Files.delete(server.dataDirectory().resolve("PG_VERSION"));
        assertThat(data(false).areOthers()).isFalse();
        assertThat(OwnData.in(directory.resolve("missing"), state, false).look())
                .isEmpty();
    }

    /** Returns the ownership check as a new agent creates it. */
    private OwnData data(boolean mayAdopt) {
        return OwnData.in(server.dataDirectory(), state, mayAdopt);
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
