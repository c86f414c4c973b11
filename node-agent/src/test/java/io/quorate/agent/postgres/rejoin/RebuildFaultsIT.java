package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Rebuilder;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.monitor.DataDirectoryOwnership;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.CloneOptions;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests rebuilds during which the cluster, the repository or pgBackRest changes or fails. */
@Tag("slow")
@Tag("rejoin")
class RebuildFaultsIT extends RebuildFixture {
    RebuildFaultsIT() throws IOException {}

    @Test
    void after_discarding_the_old_data_a_failed_copy_is_repeated_with_its_wal_on_the_same_volume() throws Exception {
        backedUp.backUp("full");
        node.done(reinit(fromPrimary()));
        Path volume = servers.root().resolve("wal");
        Files.createSymbolicLink(files().wal(), Files.move(files().wal(), volume));
        assertCatchesUp();
        corruptBackup();

        node.failed(reinit(new CloneOptions("backup", "", false, true)));

        assertThat(files().data()).doesNotExist();
        assertThat(volume).isEmptyDirectory();
        assertThat(new RetainedInventory(node.server().context()).entries()).isEmpty();
        node.restartAgent(UnfinishedRejoin.Hook.NONE);
        node.done(reinit(fromPrimary()));
        assertThat(files().wal().toRealPath().toString()).startsWith(volume + ".cloned-");
        assertThat(files().discarded()).doesNotExist();
        assertCatchesUp();
    }

    @Test
    void a_backup_does_not_replace_newer_data_after_the_primary_was_lost() throws Exception {
        backedUp.backUp("full");
        primary.execute("INSERT INTO t VALUES (-5)");
        servers.makeStandby(node, primary);

        assertThat(node.failed(restoreWhile(
                        () -> assertThat(primary.server().kill(LIMIT)).isTrue())))
                .contains("no primary");

        node.done(node.server().startFenced(LIMIT));
        assertThat(node.query("SELECT min(id) FROM t")).containsExactly("-5");
    }

    @Test
    void a_copy_during_which_a_template_changes_is_rejected_and_repeated_only_twice() throws Exception {
        primary.execute("CREATE DATABASE shop");
        boolean hasStrategy =
                Integer.parseInt(primary.query("SHOW server_version_num").get(0)) >= 150_000;
        AtomicInteger copies = new AtomicInteger();
        List<CompletableFuture<Void>> changes = new ArrayList<>();
        Runnable changeTemplateDuringCopy = () -> changes.add(CompletableFuture.runAsync(() -> {
            String copying = "SELECT pid FROM pg_stat_progress_basebackup WHERE phase = 'streaming database files'";
            servers.await(() -> !primary.query(copying).isEmpty(), () -> "the copy begins");
            long sender = Long.parseLong(primary.query(copying).get(0));
            String name = "copy" + copies.incrementAndGet();
            primary.execute("CREATE DATABASE " + name + " TEMPLATE shop" + (hasStrategy ? " STRATEGY FILE_COPY" : ""));
            primary.executeIn("shop", "CREATE TABLE " + name + " ()");
            assertThat(ProcessHandle.of(sender)).as("the copy is still running").isPresent();
        }));
        Rebuilder rebuilder = node.server().rebuilder().orElseThrow();
        Optional<CloneOptions> request =
                Optional.of(new CloneOptions(primary.settings().node().name(), "12MB", false));

        for (int attempt = 1; attempt <= 3; attempt++) {
            ActionResult<Void> result = rebuilder.rebuild(
                    view(), attempt == 1 ? request : Optional.empty(), LIMIT, changeTemplateDuringCopy);
            changes.forEach(CompletableFuture::join);
            assertThat(node.failed(result)).contains("copies a template");
        }

        assertThat(node.failed(rebuild(view(), Optional.empty())))
                .contains("stopped after 3 attempts", "clusterctl reinit");
        node.done(reinit(fromPrimary()));
        assertCatchesUp();
    }

    @Test
    void a_restore_survives_a_failover() throws Exception {
        backedUp.backUp("full");
        servers.makeStandby(node, primary);
        servers.makeStandby(standby, primary);

        node.done(restoreWhile(() -> {
            assertThat(primary.server().kill(LIMIT)).isTrue();
            standby.done(standby.server().stopReceiver(new Epoch(3), LIMIT));
            servers.promote(standby, 3);
        }));

        assertThat(label()).contains("pgBackRest");
    }

    @Test
    void a_standby_that_is_reconnecting_can_be_cloned() throws Exception {
        servers.makeStandby(standby, primary);
        // Only the startup process requests a new WAL receiver.
        long startup = Long.parseLong(standby.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'")
                .get(0));
        StandInServer.signal("-STOP", startup);
        primary.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_replication");
        servers.await(
                () -> standby.query("SELECT pid FROM pg_stat_wal_receiver").isEmpty(), () -> "the WAL receiver exits");
        CompletableFuture<Void> resumed = CompletableFuture.runAsync(
                () -> StandInServer.signal("-CONT", startup), CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS));

        node.done(reinit(new CloneOptions(standby.settings().node().name(), "", false)));

        resumed.join();
        assertThat(label()).contains("BACKUP FROM: standby");
        assertCatchesUp();
    }

    private ActionResult<Void> restoreWhile(Runnable fault) {
        return node.server()
                .rebuilder()
                .orElseThrow()
                .rebuild(view(), Optional.of(FROM_BACKUP), Duration.ofSeconds(10), fault);
    }

    @Test
    void a_backup_that_contains_the_fence_is_refused_before_data_is_overwritten() throws Exception {
        servers.makeStandby(node, primary);
        ServerContext source = primary.server().context();
        backedUp.run(
                "pgbackrest",
                "backup",
                "--stanza=test",
                "--config=" + backedUp.config,
                "--start-fast",
                "--pg1-path=" + source.files().data(),
                "--pg1-socket-path=" + source.files().socketDirectory(),
                "--pg1-port=" + source.settings().port(),
                "--pg1-user=" + source.sessions().loginRole());

        assertThat(node.failed(reinit(IN_PLACE))).contains("exclude=standby.signal");
        assertThat(node.observe().receiver().isStreaming()).isTrue();
    }

    @Test
    void unarchived_wal_survives_a_rebuild_in_place_that_is_given_up() throws Exception {
        backedUp.backUp("full");
        servers.makeStandby(node, primary);
        String segment = backedUp.archiveSegment();
        Path done = files().wal().resolve("archive_status/" + segment + ".done");
        primary.execute("INSERT INTO t VALUES (-5)");
        servers.await(() -> Files.exists(done), () -> "the standby has the segment");
        node.done(node.server().stopFast(LIMIT));
        // Only WAL of an earlier timeline is saved, because the primary archives its own.
        primary.done(primary.server().stopFast(LIMIT));
        primary.done(primary.server().startFenced(LIMIT));
        record(servers.promote(primary, 3));
        backedUp.archiveSegment();
        Files.move(done, done.resolveSibling(segment + ".ready"));
        corruptBackup();

        String failure = node.failed(reinit(IN_PLACE));
        node.done(reinit(fromPrimary()));

        String system = Long.toUnsignedString(view().state().systemIdentifier().orElseThrow());
        assertThat(new WalSegments(files().state().resolve("unarchived/" + system)).unarchived())
                .contains(segment);
        assertThat(failure).contains("'clusterctl reinit node-b' makes a new copy");
    }

    @Test
    void a_rebuild_in_place_resumes_from_another_backup_after_the_repository_was_unavailable() throws Exception {
        backedUp.backUp("full");
        servers.makeStandby(node, primary);
        corruptBackup();
        assertThat(node.failed(reinit(IN_PLACE))).contains("pgbackrest restore");
        backedUp.awaitArchiver();
        Path away = Files.move(backedUp.repository, servers.root().resolve("away"));
        assertThat(node.failed(cloneAutomatically())).contains("'clusterctl reinit node-b' makes a new copy");
        Files.move(away, backedUp.repository);
        backedUp.backUp("full");

        node.done(cloneAutomatically());

        assertThat(retained()).isEmpty();
        assertCatchesUp();
    }

    private CloneOptions fromPrimary() {
        return new CloneOptions(primary.settings().node().name(), "", false);
    }

    @Test
    void a_requested_copy_of_the_primary_is_repeated_if_it_never_streamed() {
        node.done(reinit(fromPrimary()));
        node.done(cloneAutomatically());
    }

    @Test
    void the_source_of_a_complete_copy_does_not_apply_to_a_new_database_system() throws Exception {
        servers.initialise(node);
        long former = DataDirectoryProbe.systemIdentifier(files()).orElseThrow();
        RebuildRecord.of(FROM_BACKUP)
                .afterCopyOf(RebuildRecord.Kind.BACKUP)
                .write(files().state(), node.server().context().writer());
        DataDirectoryOwnership ownership = DataDirectoryOwnership.in(files().data(), files().state(), false);
        ownership.setPreviousSystems(Set.of(former));
        ownership.setClusterSystem(view().state().systemIdentifier().orElseThrow());

        new Rebuilds(node.server().context(), ownership.claim(), CloneSettings.WITHOUT_BACKUPS)
                .run(view(), Optional.empty(), LIMIT, () -> {});

        assertThat(DataDirectoryProbe.systemIdentifier(files()))
                .isEqualTo(view().state().systemIdentifier());
    }

    @Test
    void no_worker_stays_suspended_when_pgbackrest_is_killed() throws Exception {
        backedUp.backUp("full");
        CompletableFuture<ActionResult<Void>> restore =
                CompletableFuture.supplyAsync(() -> reinit(new CloneOptions("backup", "1MB", false)));
        List<ProcessHandle> suspended = new ArrayList<>();
        servers.await(
                () -> suspended.addAll(ProcessHandle.current()
                        .descendants()
                        .filter(RebuildFaultsIT::isSuspended)
                        .toList()),
                () -> "a worker is suspended");
        try {
            suspended.get(0).parent().orElseThrow().destroyForcibly();

            assertThat(node.failed(restore.get())).contains("pgbackrest restore");
            servers.await(
                    () -> suspended.stream().noneMatch(RebuildFaultsIT::isSuspended), () -> "the workers have exited");
        } finally {
            suspended.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private static boolean isSuspended(ProcessHandle process) {
        try {
            // A pgBackRest that is started through the dynamic loader has the loader's process name.
            Path directory = Path.of("/proc/" + process.pid());
            return Files.readString(directory.resolve("stat")).contains(") T ")
                    && Files.readString(directory.resolve("cmdline")).contains("pgbackrest");
        } catch (IOException exited) {
            return false;
        }
    }

    @Test
    void an_interrupt_ends_the_checks_while_the_primary_does_not_respond() throws Exception {
        ServerContext context = node.server().context();
        try (ServerSession session = context.sessions()
                .openUpstream(primary.asUpstream(), context.secrets().replicationPassword(), Deadline.in(LIMIT))) {
            Thread caller = Thread.currentThread();
            CompletableFuture<Void> interrupt = CompletableFuture.runAsync(
                    caller::interrupt, CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS));
            try {
                assertThatThrownBy(() -> session.execute("SELECT pg_sleep(10)")).isInstanceOf(SQLException.class);
                assertThatThrownBy(() -> context.sessions().openUpstream(primary.asUpstream(), "", Deadline.in(LIMIT)))
                        .isInstanceOf(SQLException.class);
            } finally {
                interrupt.join();
                assertThat(Thread.interrupted()).isTrue();
            }
        }
    }

    @Test
    void a_backup_is_not_used_if_the_standby_could_not_get_the_wal_after_it() throws Exception {
        backedUp.backUp("full");
        primary.execute("ALTER SYSTEM SET wal_keep_size = 0");
        primary.execute("SELECT pg_reload_conf()");
        servers.makeStandby(node, primary);
        primary.execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name <> '"
                + node.server().context().ownSlot() + "'");
        String next = backedUp.archiveSegment();
        servers.await(
                () -> {
                    backedUp.archiveSegment();
                    primary.execute("CHECKPOINT");
                    return Files.notExists(primary.dataFile("pg_wal/" + next));
                },
                () -> "the primary has removed the WAL after the backup");
        parameters.put("standby.restore_command", "off");

        assertThat(node.failed(reinit(IN_PLACE))).contains("standby.restore_command is off");
        assertThat(node.observe().receiver().isStreaming()).isTrue();

        node.done(reinit(CloneOptions.DEFAULT));
        assertThat(label()).doesNotContain("pgBackRest");
        assertCatchesUp();
    }

    @Test
    void a_rebuild_does_not_kill_a_program_for_which_the_agent_is_waiting() throws Exception {
        servers.makeStandby(node, primary);
        Path end = backedUp.directory("inspection").resolve("end");
        CountDownLatch started = new CountDownLatch(1);
        FutureTask<ProgramRun> inspection = new FutureTask<>(() -> node.server()
                .context()
                .programs()
                .runExternal(
                        List.of(
                                "/bin/sh",
                                "-c",
                                "echo started; until test -e \"$0\"; do sleep 0.2; done",
                                end.toString()),
                        Deadline.in(LIMIT.multipliedBy(2)),
                        line -> started.countDown()));
        new Thread(inspection).start();
        try {
            assertThat(started.await(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
            node.done(reinit(fromPrimary()));
        } finally {
            Files.createFile(end);
        }

        assertThat(inspection.get().exitCode()).isZero();
    }
}
