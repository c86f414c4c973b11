package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.local.TakenSenders;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the requirements of a clone or a rewind are checked while the standby is running, so that it keeps running
 * with its data if one is not met.
 */
@Tag("rejoin")
class CloneBeginIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        servers.makePrimary(a);
        a.execute("CREATE TABLE kept (id int)");
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Tag("slow")
    @Test
    void without_a_free_sender_nothing_is_stopped() throws SQLException {
        servers.makeStandby(b, a);

        try (TakenSenders taken = TakenSenders.of(b, a)) {
            assertThat(taken.count()).isPositive();
            assertRefused(a.asUpstream(), "could not open a replication connection", "increase max_wal_senders");
        }
    }

    @Test
    void nothing_is_stopped_if_the_privilege_password_or_host_name_is_wrong() {
        servers.makeStandby(b, a);

        assertRefused(new Upstream(a.settings().node(), "no-such-host.invalid", 1, a.epoch()), "could not be resolved");
        a.execute("REVOKE CONNECT ON DATABASE postgres FROM PUBLIC");
        assertRefused(
                a.asUpstream(), "permission denied for database", "needs the CONNECT privilege on database postgres");
        a.execute("ALTER ROLE quorate_replication PASSWORD 'another'");
        assertRefused(a.asUpstream(), "password authentication failed", "replication.password");
    }

    @Tag("slow")
    @Test
    void a_role_that_may_not_call_what_pg_rewind_calls_stops_nothing() {
        servers.makeStandby(b, a);
        a.execute("REVOKE EXECUTE ON FUNCTION pg_read_binary_file(text) FROM quorate_replication");
        Optional<Long> postmaster = b.observe().postmaster();

        ActionResult<Void> result = b.server().rewindTo(a.asUpstream(), LIMIT);

        assertThat(((ActionResult.Failed<Void>) result).isBeforeStart()).isTrue();
        assertThat(b.failed(result)).contains("permission denied for function pg_read_binary_file");
        assertThat(b.observe().postmaster()).isEqualTo(postmaster);
    }

    @Tag("slow")
    @Test
    @Requires(root = true)
    void without_disk_space_for_a_second_copy_nothing_is_stopped_and_the_sizes_are_reported() throws Exception {
        Path home = Files.createDirectories(b.settings().data().getParent());
        mount("-t", "tmpfs", "-o", "size=400m,mode=755", "none", home.toString());
        try {
            Files.setAttribute(home, "posix:owner", Files.getOwner(servers.root()));
            servers.makeStandby(b, a);
            Path filler = home.resolve("filler");
            try (RandomAccessFile file = new RandomAccessFile(filler.toFile(), "rw")) {
                byte[] some = new byte[1 << 20];
                // The standby needs a new segment now and then.
                while (home.toFile().getUsableSpace() > 40 << 20) {
                    file.write(some);
                }
            }

            assertRefused(
                    a.asUpstream(),
                    "no space left for a clone",
                    "--discard-old-data",
                    "MB are needed in " + home,
                    "are free");

            ServerContext context = b.server().context();
            CloneSpace space = new CloneSpace(b.settings().data(), b.settings().reserved());
            assertThat(space.shortage()).isPresent();

            b.done(b.server().stopFast(LIMIT));
            new CloneRun(context, () -> {})
                    .run(
                            new BaseBackup(context, a.asUpstream(), a.asUpstream(), 0),
                            a.asUpstream(),
                            true,
                            () -> {},
                            LIMIT);
            assertThat(new RetainedInventory(context).entries()).isEmpty();
            servers.startStandby(b, a);

            Files.delete(filler);
            assertThat(space.shortage()).isEmpty();
            b.done(b.server().cloneFrom(a.asUpstream(), LIMIT));
        } finally {
            b.server().kill(LIMIT);
            run("umount", "-l", home.toString());
        }
    }

    @Tag("slow")
    @Test
    void the_size_of_a_copy_is_known_soon_however_many_files_there_are() throws IOException, SQLException {
        Path database = a.dataFile("base/1");
        long before = sizeOfCopy();
        for (int i = 0; i < 10_000; i++) {
            Files.createFile(database.resolve(String.valueOf(1_000_000 + i)));
        }
        Files.write(database.resolve("2000000"), new byte[1000]);
        Files.write(database.resolve("3000000"), new byte[1000]);
        for (String omitted : List.of("3000000.1", "3000000_fsm", "t3_4000000")) {
            Files.write(database.resolve(omitted), new byte[1000]);
        }
        Files.write(database.resolve("3000000_init"), new byte[10]);

        assertThat(sizeOfCopy() - before).as("without the unlogged table").isEqualTo(1010);
    }

    /**
     * Returns the estimated size of a clone, and checks that the estimate takes less time than a clone allows for it.
     */
    private long sizeOfCopy() throws SQLException {
        Instant begun = Instant.now();
        try (ServerSession session = a.openSession()) {
            long size = SourceSize.of(session).getOrDefault(SourceSize.MAIN, 0L);
            assertThat(Duration.between(begun, Instant.now())).isLessThan(Duration.ofSeconds(15));
            return size;
        }
    }

    @Test
    void retained_data_in_which_a_server_is_running_is_not_deleted() throws Exception {
        servers.makeStandby(b, a);
        ServerContext context = b.server().context();
        Path data = b.settings().data();
        Path moved = Files.move(data, new RetainedDirectories(context.files()).nameAfterClone());
        try {
            RetainedEntry entry = new RetainedInventory(context).entries().get(0);

            assertThatThrownBy(() -> new RetainedDeletion(context, files -> {}).delete(entry, "alice"))
                    .hasMessageContaining("a server is running in it");
        } finally {
            Files.move(moved, data);
        }
    }

    @Tag("slow")
    @Test
    void a_standby_with_a_tablespace_is_cloned_again_and_again() throws IOException {
        Path location = Files.createDirectory(servers.root().resolve("fast=disk"));
        Files.setAttribute(location, "posix:owner", Files.getOwner(servers.root()));
        a.execute("CREATE TABLESPACE fast LOCATION '" + location + "'");
        a.execute("CREATE TABLE there (id int) TABLESPACE fast");
        a.execute("INSERT INTO there VALUES (7)");
        servers.makeStandby(b, a);
        Path first = Path.of(b.query("SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname = 'fast'")
                .get(0));

        servers.makeStandby(b, a);

        assertThat(b.query("SELECT id::text FROM there")).containsExactly("7");
        assertThat(b.server().problems())
                .singleElement()
                .asString()
                .contains("(with " + first)
                .contains("delete those that are no longer needed with 'clusterctl retained delete'");
        assertThat(first.getParent()).isEqualTo(location);
        assertThat(a.query("SELECT id::text FROM there")).containsExactly("7");
    }

    @Tag("slow")
    @Test
    void wal_on_a_volume_of_its_own_stays_there() throws IOException {
        servers.makeStandby(b, a);
        b.done(b.server().stopFast(LIMIT));
        Path volume = Files.createDirectory(servers.root().resolve("volume"));
        Path wal = volume.resolve("wal-of-b");
        Files.move(b.dataFile("pg_wal"), wal);
        Files.createSymbolicLink(b.dataFile("pg_wal"), wal);
        servers.startStandby(b, a);

        for (int i = 0; i < 2; i++) {
            servers.makeStandby(b, a);
            Path now = Files.readSymbolicLink(b.dataFile("pg_wal"));
            assertThat(now.getParent()).isEqualTo(volume);
            assertThat(now.getFileName().toString()).matches("wal-of-b\\.cloned-[0-9TZ.]+");
        }
        assertThat(wal).isNotEmptyDirectory();
        assertThat(b.server().problems()).singleElement().asString().contains("(with " + wal + ")");
    }

    /** Asserts that the clone is refused, and that the same server process keeps streaming. */
    private void assertRefused(Upstream upstream, String... reasons) {
        ServerObservation before = b.observe();
        AtomicBoolean hasBegun = new AtomicBoolean();

        ActionResult<Void> result = b.server().cloneFrom(upstream, LIMIT, () -> hasBegun.set(true));

        assertThat(b.failed(result)).contains(reasons);
        assertThat(((ActionResult.Failed<Void>) result).isBeforeStart()).isTrue();
        assertThat(hasBegun).isFalse();
        assertThat(b.observe().postmaster()).isEqualTo(before.postmaster());
        assertThat(b.observe().receiver().isStreaming()).isTrue();
    }

    private static void mount(String... arguments) throws Exception {
        run("mount", arguments);
    }

    private static void run(String program, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(program));
        command.addAll(List.of(arguments));
        ProgramRun run = new Programs().run(command, Map.of(), LIMIT);
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
    }
}
