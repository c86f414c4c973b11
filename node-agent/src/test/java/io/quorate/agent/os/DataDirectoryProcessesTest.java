package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryProcessesTest {
    private static final Duration DEADLINE = Duration.ofSeconds(20);
    private static final BootId BOOT = new BootId("this-boot");

    private final AtomicBoolean isForeignData = new AtomicBoolean();
    private StandInServer server;
    private DataDirectoryProcesses processes;

    @TempDir
    private Path directory;

    @BeforeEach
    void set_up() {
        server = new StandInServer(directory);
        processes = new DataDirectoryProcesses(server.dataDirectory());
    }

    @AfterEach
    void kill_remaining_processes() {
        server.close();
    }

    @Test
    void a_directory_without_a_server_has_no_process() {
        assertThat(processes.all()).isEmpty();
        assertThat(processes.postmaster()).isEmpty();
        assertThat(processes.killAll(Duration.ZERO)).isTrue();
    }

    @Test
    void only_the_exit_of_a_child_process_is_signaled() throws IOException {
        Process child = new ProcessBuilder("sleep", "60").start();
        CompletableFuture<?> exit;
        try {
            exit = processes.exitOf(child.pid()).orElseThrow();
            assertThat(exit).isNotDone();
        } finally {
            child.destroyForcibly();
        }

        assertThat(exit).succeedsWithin(DEADLINE);
        assertThat(processes.exitOf(ProcessHandle.current().pid())).isEmpty();
    }

    /** A loop of symbolic links stands for ESRCH, because Java has no specific exception for either error. */
    @Test
    void a_failed_lookup_of_the_working_directory_is_ignored_only_after_the_process_has_exited()
            throws IOException, InterruptedException {
        Path link = Files.createSymbolicLink(directory.resolve("cwd"), Path.of("cwd"));
        Process child = new ProcessBuilder("sleep", "600").start();
        try {
            assertThatThrownBy(() -> DataDirectoryProcesses.directoryOf(child.pid(), link))
                    .isInstanceOf(UncheckedIOException.class);
        } finally {
            child.destroyForcibly().waitFor();
        }

        assertThat(DataDirectoryProcesses.directoryOf(child.pid(), link)).isNull();
    }

    @Test
    void a_directory_that_does_not_exist_has_no_process() {
        assertThat(new DataDirectoryProcesses(directory.resolve("missing")).all())
                .isEmpty();
    }

    @Test
    void all_processes_of_the_directory_are_found_and_no_other() throws IOException {
        long postmaster = server.startPostmaster();
        long backend = server.startBackend();
        server.startShell();
        server.startElsewhere(directory);

        assertThat(processes.all()).containsExactlyInAnyOrder(postmaster, backend);
        assertThat(processes.postmaster()).contains(postmaster);

        Path link = Files.createSymbolicLink(directory.resolve("link"), server.dataDirectory());
        assertThat(new DataDirectoryProcesses(link).all()).containsExactlyInAnyOrder(postmaster, backend);
    }

    @Test
    void processes_that_use_foreign_data_are_ignored() {
        isForeignData.set(true);
        DataDirectoryProcesses own = withServerRecord(directory, BOOT);
        long postmaster = server.startPostmaster();

        assertThat(own.all()).isEmpty();
        assertThat(own.postmaster()).isEmpty();
        assertThat(own.killAll(DEADLINE)).isTrue();
        assertThat(StandInServer.isLiving(postmaster)).isTrue();
        assertThat(directory.resolve("postmaster"))
                .as("the postmaster record for the guards")
                .doesNotExist();
    }

    /** A known server stays known regardless of what happens to its files. */
    @Test
    void a_known_server_is_tracked_until_it_exits_but_a_later_server_on_foreign_data_is_not() {
        DataDirectoryProcesses own = withServerRecord(directory, BOOT);
        long before = server.startPostmaster();
        assertThat(own.postmaster()).contains(before);
        isForeignData.set(true);
        assertThat(withServerRecord(directory, BOOT).all())
                .as("for the next agent")
                .containsExactly(before);

        StandInServer.signal("-KILL", before);
        StandInServer.awaitTrue("the postmaster to exit", () -> !StandInServer.isLiving(before));
        long next = server.startPostmaster();

        assertThat(own.all()).isEmpty();
        assertThat(withServerRecord(directory, BOOT).killAll(DEADLINE)).isTrue();
        assertThat(own.killAll(DEADLINE)).isTrue();
        assertThat(StandInServer.isLiving(next)).isTrue();
    }

    @Test
    void a_zombie_is_dead() {
        long zombie = server.startZombie();

        assertThat(ProcessStatus.of(zombie)).isPresent();
        assertThat(processes.all()).isEmpty();
        server.recordPostmaster(zombie);
        assertThat(processes.postmaster()).isEmpty();
        assertThat(processes.killAll(DEADLINE)).isTrue();
    }

    @Test
    void a_recycled_pid_in_the_pid_file_is_not_the_postmaster() {
        long postmaster = server.startProcess();
        long shell = server.startShell();

        server.recordPostmaster(shell);

        assertThat(processes.postmaster()).contains(postmaster);
    }

    @Test
    void a_postmaster_without_a_readable_pid_file_is_found() throws IOException {
        long postmaster = server.startProcess();
        server.startBackend();

        assertThat(processes.postmaster()).contains(postmaster);
        Files.writeString(server.dataDirectory().resolve("postmaster.pid"), "");
        assertThat(processes.postmaster()).contains(postmaster);
        Files.writeString(server.dataDirectory().resolve("postmaster.pid"), "not a number\n");
        assertThat(processes.postmaster()).contains(postmaster);
    }

    @Test
    void a_backend_that_outlived_its_postmaster_is_no_postmaster() {
        long backend = server.startBackend();

        assertThat(processes.postmaster()).isEmpty();
        assertThat(processes.all()).containsExactly(backend);
    }

    @Test
    void kills_all_server_processes_and_no_others() {
        long postmaster = server.startPostmaster();
        long backend = server.startBackend();
        long stopped = server.startBackend();
        StandInServer.stop(stopped);
        long shell = server.startShell();
        long elsewhere = server.startElsewhere(directory);

        assertThat(processes.killAll(DEADLINE)).isTrue();

        assertThat(processes.all()).isEmpty();
        assertThat(List.of(postmaster, backend, stopped)).noneMatch(StandInServer::isLiving);
        assertThat(List.of(shell, elsewhere)).allMatch(StandInServer::isLiving);
    }

    @Test
    void a_stopped_postmaster_is_killed() {
        long postmaster = server.startPostmaster();
        StandInServer.stop(postmaster);

        assertThat(processes.killAll(DEADLINE)).isTrue();

        assertThat(StandInServer.isLiving(postmaster)).isFalse();
    }

    @Test
    void a_shell_named_by_a_stale_pid_file_is_not_killed() {
        server.startProcess();
        long shell = server.startShell();
        server.recordPostmaster(shell);

        assertThat(processes.killAll(DEADLINE)).isTrue();

        assertThat(StandInServer.isLiving(shell)).isTrue();
    }

    @Test
    void an_interrupt_neither_aborts_the_kill_nor_is_lost() {
        long postmaster = server.startPostmaster();

        Thread.currentThread().interrupt();
        boolean isEnded = processes.killAll(DEADLINE);

        assertThat(Thread.interrupted()).isTrue();
        assertThat(isEnded).isTrue();
        assertThat(StandInServer.isLiving(postmaster)).isFalse();
    }

    @Test
    void a_server_whose_directory_was_renamed_is_still_found_and_killed() throws IOException {
        long postmaster = server.startPostmaster();
        long backend = server.startBackend();
        assertThat(processes.postmaster()).contains(postmaster);
        assertThat(processes.displacedTo()).isEmpty();

        Path elsewhere = Files.move(server.dataDirectory(), directory.resolve("elsewhere"));

        assertThat(processes.postmaster()).contains(postmaster);
        assertThat(processes.displacedTo()).contains(elsewhere.toRealPath().toString());
        assertThat(processes.all()).containsExactlyInAnyOrder(postmaster, backend);
        assertThat(processes.killAll(DEADLINE)).isTrue();
        assertThat(List.of(postmaster, backend)).noneMatch(StandInServer::isLiving);
        assertThat(processes.displacedTo()).isEmpty();
    }

    @Test
    void sessions_that_are_left_in_a_renamed_directory_count_beside_a_server_in_a_new_one() throws IOException {
        long postmaster = server.startPostmaster();
        long backend = server.startBackend();
        assertThat(processes.postmaster()).contains(postmaster);
        Files.move(server.dataDirectory(), directory.resolve("elsewhere"));
        StandInServer.signal("-KILL", postmaster);
        StandInServer.awaitTrue("the postmaster to exit", () -> !StandInServer.isLiving(postmaster));

        Files.createDirectory(server.dataDirectory());
        long second = server.startPostmaster();

        assertThat(processes.postmaster()).contains(second);
        assertThat(processes.displacedTo()).isPresent();
        assertThat(processes.all()).containsExactlyInAnyOrder(backend, second);
    }

    @Test
    void the_next_agent_knows_the_server_of_a_renamed_directory() throws IOException {
        Path lease = Files.createDirectory(directory.resolve("lease"));
        long postmaster = server.startPostmaster();
        DataDirectoryProcesses first = withServerRecord(lease, BOOT);
        assertThat(first.postmaster()).contains(postmaster);
        assertThat(first.isKnownToGuards()).isTrue();
        Files.move(server.dataDirectory(), directory.resolve("elsewhere"));

        assertThat(withServerRecord(lease, BOOT).postmaster()).contains(postmaster);
        assertThat(withServerRecord(lease, new BootId("another-boot")).all()).isEmpty();
    }

    @Test
    void the_next_agent_finds_orphans_of_the_last_server_but_not_unrelated_processes() throws IOException {
        Path lease = Files.createDirectory(directory.resolve("lease"));
        long postmaster = server.startPostmaster();
        long orphan = server.startBackend();
        assertThat(withServerRecord(lease, BOOT).postmaster()).contains(postmaster);
        Path elsewhere = Files.move(server.dataDirectory(), directory.resolve("elsewhere"));
        StandInServer.signal("-KILL", postmaster);
        StandInServer.awaitTrue("the postmaster to exit", () -> !StandInServer.isLiving(postmaster));

        server.startElsewhere(elsewhere);

        assertThat(withServerRecord(lease, BOOT).all()).containsExactly(orphan);
    }

    @Test
    void an_invalid_postmaster_record_is_ignored() throws IOException {
        long postmaster = server.startPostmaster();
        long started = ProcessStatus.of(postmaster).orElseThrow().started();
        Path lease = Files.createDirectory(directory.resolve("lease"));
        Files.move(server.dataDirectory(), directory.resolve("elsewhere"));
        String whole = BOOT + " " + postmaster + " " + started + " (dev=1,ino=2)\n";

        for (String line :
                List.of("", whole.strip(), whole.substring(0, 20), whole.replace(" " + started, " " + (started + 1)))) {
            Files.writeString(lease.resolve("postmaster"), line);
            assertThat(withServerRecord(lease, BOOT).postmaster()).as(line).isEmpty();
        }
        Files.writeString(lease.resolve("postmaster"), whole);
        assertThat(withServerRecord(lease, BOOT).postmaster()).contains(postmaster);
    }

    @Test
    void the_server_is_unknown_to_guards_until_its_record_can_be_written() throws IOException {
        long postmaster = server.startPostmaster();
        Path lease = directory.resolve("lease");
        DataDirectoryProcesses tracked = withServerRecord(lease, BOOT);
        assertThat(tracked.postmaster()).contains(postmaster);
        assertThat(tracked.isKnownToGuards()).isFalse();

        Files.createDirectory(lease);

        assertThat(tracked.postmaster()).contains(postmaster);
        assertThat(tracked.isKnownToGuards()).isTrue();
    }

    private DataDirectoryProcesses withServerRecord(Path lease, BootId boot) {
        return new DataDirectoryProcesses(server.dataDirectory(), LastServer.in(lease, boot), isForeignData::get);
    }

    @Test
    void a_name_with_parentheses_and_blanks_is_read() {
        String others = "12 12 0 -1 4194560 90 0 0 0 1 2 3 4 20 0 1 0 8213 2654208 237";
        assertThat(ProcessStatus.parse("12 (a) Z (b) S 7 " + others))
                .isEqualTo(new ProcessStatus("a) Z (b", 'S', 7, 8213, 3, 0));
        assertThat(ProcessStatus.parse("12 (postgres) Z 1 " + others).isDead()).isTrue();
        assertThat(ProcessStatus.parse("12 (postgres) T 1 " + others).isStopped())
                .isTrue();
    }
}
