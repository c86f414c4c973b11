package io.quorate.agent.feature.detach;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.postgres.datadir.DataIncarnation;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CopiedDataTest {
    @TempDir
    Path directory;

    private Path copy;

    @BeforeEach
    void create() throws IOException {
        copy = Files.createDirectories(directory.resolve("copy"));
        Files.createDirectories(copy.resolve("pg_replslot"));
        Files.createDirectories(copy.resolve("pg_wal"));
        Files.writeString(copy.resolve("PG_VERSION"), "15\n");
        new StandingFence(copy).restore();
    }

    private ActionResult<List<String>> detach(Path own) {
        return new CopiedData(Optional.of(own), copy).detach();
    }

    @Test
    void a_copy_becomes_a_directory_that_postgresql_can_recover_and_a_second_time_changes_nothing() throws IOException {
        Files.createFile(copy.resolve("pg_wal/00000002.history"));

        assertThat(detach(directory.resolve("own")))
                .isInstanceOfSatisfying(
                        ActionResult.Done.class,
                        done -> assertThat(done.value())
                                .asString()
                                .contains(
                                        "history files of timelines [2]",
                                        "removed the standing fence",
                                        "pg_hba.conf may accept clients",
                                        "recovery.signal"));

        assertThat(new StandingFence(copy).hasNoSignalFiles()).isTrue();
        assertThat(detach(directory.resolve("own")))
                .isInstanceOfSatisfying(
                        ActionResult.Done.class,
                        done -> assertThat(done.value()).asString().contains("nothing was changed"));
    }

    @Test
    void refuses_a_nodes_own_data_under_any_path() throws IOException {
        Path own = Files.createSymbolicLink(directory.resolve("own"), copy);

        assertThat(detach(own))
                .isInstanceOfSatisfying(
                        ActionResult.Failed.class,
                        refused -> assertThat(refused.reason()).contains("not a copy", "detach-data"));

        assertThat(new StandingFence(copy).isRaised()).isTrue();
    }

    @Test
    void refuses_a_directory_that_is_not_a_data_directory() throws IOException {
        Files.delete(copy.resolve("PG_VERSION"));

        assertThat(detach(directory.resolve("own")))
                .isInstanceOfSatisfying(
                        ActionResult.Failed.class,
                        refused -> assertThat(refused.reason()).contains("it has no PG_VERSION"));
    }

    /** A snapshot and rsync preserve symbolic links, so a server in the copy would write to the node's own WAL. */
    @Test
    void a_copy_whose_links_lead_into_the_data_of_a_node_is_refused() throws IOException {
        Path wal = Files.createDirectories(directory.resolve("wal"));
        Path own = Files.createDirectories(directory.resolve("own"));
        Files.createSymbolicLink(own.resolve("pg_wal"), wal);
        Files.delete(copy.resolve("pg_wal"));
        Files.createSymbolicLink(copy.resolve("pg_wal"), wal);
        Path placeholder = Files.createFile(wal.resolve("00000003.history"));

        ActionResult<List<String>> detached = detach(own);

        assertThat(placeholder).as("a file that belongs to the node").exists();
        assertThat(detached).isInstanceOf(ActionResult.Failed.class);
        assertThat(new StandingFence(copy).isRaised()).isTrue();
    }

    /** The node's agent is stopped, and uses a different configuration file than the one that was read. */
    @Test
    void refuses_a_nodes_own_data_without_knowing_its_configuration() throws Exception {
        Path state = Files.createDirectories(directory.resolve("state"));
        Files.write(
                Files.createDirectories(copy.resolve("global")).resolve("pg_control"),
                new byte[] {1, 2, 3, 4, 5, 6, 7, 8});
        Files.writeString(
                copy.resolve("postmaster.opts"),
                "/usr/lib/postgresql/15/bin/postgres \"-D\" \"" + copy + "\" \"-c\" \"config_file="
                        + state.resolve("postgresql.conf") + "\"\n");
        ServerFiles files = new ServerFiles(copy, state);
        DurableFiles writer = DurableFiles.ownedBy(FileOwner.of(copy));
        new DataIncarnation(
                        files, writer, new UnfinishedRejoin(files, writer, UnfinishedRejoin.Hook.NONE), new Problems())
                .renew();

        assertThat(new CopiedData(Optional.empty(), copy).detach()).isInstanceOf(ActionResult.Failed.class);
        assertThat(new StandingFence(copy).isRaised()).isTrue();
    }

    /**
     * PostgreSQL would mistake the process ID of any server on this host, such as the node's, for the copy's, and
     * refuse to start.
     */
    @Test
    void removes_the_pid_file_from_a_snapshot_of_a_running_server() throws IOException {
        Files.writeString(
                copy.resolve("postmaster.pid"), ProcessHandle.current().pid() + "\n");
        Files.writeString(copy.resolve("postmaster.opts"), "postgres \"-D\" \"/var/lib/quorate/data\"\n");

        assertThat(detach(directory.resolve("own"))).isInstanceOf(ActionResult.Done.class);

        assertThat(copy.resolve("postmaster.pid")).doesNotExist();
        assertThat(copy.resolve("postmaster.opts")).doesNotExist();
    }
}
