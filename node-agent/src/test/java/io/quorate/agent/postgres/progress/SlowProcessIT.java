package io.quorate.agent.postgres.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.common.Remark;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Slows down one process of a real server with signals, so that an operation takes longer than its time limit. */
@Timeout(120)
@Tag("degradation")
class SlowProcessIT {
    private static final Duration STALL = Duration.ofSeconds(3);

    /**
     * Stops the process of the data directory $1 whose title contains $2. It then lets the process read or write a little once a second for five
     * seconds, and continues it.
     */
    private static final String SLOW_DOWN = """
            find_process() {
                read -r postmaster <"$1/postmaster.pid" || return 1
                for pid in $(<"/proc/$postmaster/task/$postmaster/children"); do
                    read -r -d '' title <"/proc/$pid/cmdline"
                    [[ $title != *": $2"* ]] || return 0
                done
                return 1
            }
            transferred() { { read -r _ r; read -r _ w; } <"/proc/$pid/io" || exit; bytes=$((r + w)); }
            until find_process "$@"; do ((SECONDS < 30)) || exit; done
            kill -STOP "$pid"
            echo
            for round in 1 2 3 4 5; do
                sleep 1
                transferred
                enough=$((bytes + 2000000)) end=$((SECONDS + 2))
                kill -CONT "$pid"
                while ((bytes < enough && SECONDS < end)); do transferred; done
                kill -STOP "$pid"
            done
            kill -CONT "$pid"
            """;

    private final Set<String> notes = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
    private TestServers servers;
    private TestServer a;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(1);
        a = servers.node(0);
        servers.makePrimary(a);
        servers.awaitCheckpointsAfterPromotions();
        a.done(a.server().checkpoint(TestServers.OPERATION_LIMIT));
        var _ = sampler.scheduleWithFixedDelay(
                () -> notes.addAll(
                        a.server().remarks().notes().stream().map(Remark::text).toList()),
                0,
                100,
                TimeUnit.MILLISECONDS);
    }

    @AfterEach
    void remove() throws IOException {
        sampler.shutdownNow();
        servers.close();
    }

    @Tag("slow")
    @Test
    void a_large_checkpoint_is_spread_and_continues_while_it_writes() throws Exception {
        a.execute("ALTER SYSTEM SET log_checkpoints = on");
        a.done(a.server().reload(TestServers.OPERATION_LIMIT));
        String configured = a.query("SHOW checkpoint_completion_target").get(0);
        fill("");
        String written = a.query("SELECT pg_current_wal_lsn()::text").get(0);
        awaitStopped(slowDown("checkpointer"));

        a.done(a.server().checkpoint(STALL));

        assertThat(a.query("SELECT (redo_lsn >= '" + written + "')::text FROM pg_control_checkpoint()"))
                .containsExactly("true");
        assertThat(a.log()).contains("checkpoint starting: force wait");
        // Only a reload restores the checkpointer's own value, which no query shows.
        servers.await(
                () -> a.log().lastIndexOf("received SIGHUP") > a.log().indexOf("checkpoint starting: force wait"),
                a::log);
        assertThat(a.query("SELECT DISTINCT name FROM pg_file_settings WHERE name LIKE 'checkpoint%'"))
                .isEmpty();
        assertThat(a.query("SHOW checkpoint_completion_target")).containsExactly(configured);
        assertThat(notes).anyMatch(note -> note.matches("checkpoint in progress for \\d+ s: [1-9]\\d* MB written"));
        assertThat(a.server().remarks().notes()).isEmpty();
    }

    @Tag("slow")
    @Test
    void a_shutdown_checkpoint_continues_while_it_writes() throws Exception {
        fill("UNLOGGED");
        awaitStopped(slowDown("checkpointer"));

        a.done(a.server().stopFast(STALL));

        assertThat(notes).anyMatch(note -> note.startsWith("shutdown in progress"));
    }

    @Test
    void crash_recovery_continues_while_it_replays() throws Exception {
        fill("");
        assertThat(a.server().kill(TestServers.OPERATION_LIMIT)).isTrue();
        slowDown("startup recovering");

        a.done(a.server().startFenced(STALL));

        assertThat(notes).anyMatch(note -> note.matches("recovery in progress .* replaying WAL segment .*"));
    }

    @Tag("slow")
    @Test
    void a_stopped_checkpointer_fails_the_checkpoint_and_the_shutdown() throws Exception {
        fill("");
        stopCheckpointer();

        assertThat(a.failed(a.server().checkpoint(Duration.ofSeconds(2)))).contains("made no progress for 2 s");
        assertThat(a.failed(a.server().checkpoint(Duration.ofHours(1), () -> false)))
                .contains("cancelled");
        var _ = sampler.scheduleWithFixedDelay(this::holdConnectionBriefly, 0, 10, TimeUnit.MILLISECONDS);
        assertThat(a.failed(a.server().shutDown(Duration.ofSeconds(2)))).contains("did not stop");
        assertThat(a.failed(a.server().shutDown(Duration.ofHours(1), () -> false)))
                .contains("did not stop");
    }

    @Tag("slow")
    @Test
    void a_checkpoint_is_abandoned_when_commits_wait_for_a_standby() throws Exception {
        a.done(a.server()
                .applySync(a.epoch(), new SyncSet(Set.of(new NodeId("node-b")), 1), TestServers.OPERATION_LIMIT));
        stopCheckpointer();
        var _ = sampler.submit(() -> a.execute("SET synchronous_commit = on; CREATE TABLE waiting (id int)"));

        assertThat(a.server().checkpoint(TestServers.OPERATION_LIMIT))
                .isInstanceOfSatisfying(
                        ActionResult.Failed.class,
                        failed -> assertThat(failed.extent()).isEqualTo(ActionResult.Extent.COMMITS_BLOCKED));
    }

    @Tag("slow")
    @Test
    void a_checkpoint_is_abandoned_when_the_postmaster_is_stopped() throws Exception {

        stopCheckpointer();
        long postmaster = a.processes().postmaster().orElseThrow();
        var _ = sampler.submit(() -> {
            servers.await(
                    () -> !a.query("SELECT query FROM pg_stat_activity WHERE query = 'CHECKPOINT' AND state = 'active'")
                            .isEmpty(),
                    a::log);
            stop(Long.toString(postmaster));
            return true;
        });

        assertThat(a.failed(a.server().checkpoint(TestServers.OPERATION_LIMIT))).contains("the postmaster is stopped");
    }

    private void stopCheckpointer() throws IOException, InterruptedException {
        stop(a.query("SELECT pid::text FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
                .get(0));
    }

    private static void stop(String pid) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder("bash", "-c", "kill -STOP " + pid).start().waitFor())
                .isZero();
    }

    /** Behaves like a client that keeps reconnecting: the postmaster forks a child for it, also during a shutdown. */
    private void holdConnectionBriefly() {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(
                    InetAddress.getLoopbackAddress(), a.settings().port()));
            LockSupport.parkNanos(Duration.ofMillis(250).toNanos());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Dirties about 80 MB of shared buffers. CREATE TABLE AS would use a small ring of buffers instead. */
    private void fill(String persistence) {
        a.execute("CREATE " + persistence + " TABLE filler (line text)");
        a.execute("INSERT INTO public.filler SELECT repeat('x', 500) FROM generate_series(1, 150000)");
    }

    private Process slowDown(String title) throws IOException {
        return new ProcessBuilder(
                        "bash",
                        "-c",
                        SLOW_DOWN,
                        "slow-down",
                        a.settings().data().toString(),
                        title)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    private static void awaitStopped(Process script) throws IOException {
        assertThat(script.getInputStream().read()).isEqualTo('\n');
    }
}
