package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.RetainedCommits;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ActionResult.Extent;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the WAL that a rejoin discards is retained, summarized and reported. */
@Tag("rejoin")
@Tag("versions")
class DivergentWalIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final long LARGE_QUOTA = 1L << 30;

    private TestServers servers;
    private TestServer a;
    private TestServer b;

    /** Node a commits three transactions alone, rolls back one, and crashes. Node b becomes the primary. */
    @BeforeEach
    void diverge() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        servers.makePrimary(a);
        a.execute("CREATE TABLE kept (id int PRIMARY KEY)");
        servers.makeStandby(b, a);
        b.done(b.server().stopReceiver(b.epoch(), LIMIT));
        a.execute("INSERT INTO kept VALUES (1)");
        a.execute("INSERT INTO kept VALUES (2)");
        a.execute("BEGIN; INSERT INTO kept VALUES (3); ROLLBACK");
        a.execute("CREATE TABLE \"of a\" (id int)");
        assertThat(a.server().kill(LIMIT)).isTrue();
        servers.promote(b, 3);
        b.execute("INSERT INTO kept VALUES (2)");
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void rewind_summary_lists_transactions_and_tables_and_is_reported_until_the_copies_are_removed()
            throws IOException {
        a.done(a.server().rewindTo(b.asUpstream(), LIMIT));

        DivergenceSummary summary = onlySummary();
        assertThat(summary.gap()).isEmpty();
        assertThat(summary.missingSegments()).isZero();
        assertThat(summary.contents().commits()).isEqualTo(3);
        assertThat(summary.contents().aborts()).isEqualTo(1);
        assertThat(summary.contents().tables())
                .extracting(WalContents.Touched::name)
                .contains("postgres.public.kept");
        assertThat(a.server().problems())
                .anyMatch(problem -> problem.contains("3 transactions committed, 1 rolled back")
                        && problem.contains("postgres.public.kept"));

        a.restartAgent().observe();
        assertThat(a.server().problems()).anyMatch(problem -> problem.contains("3 transactions committed"));
        assertThat(a.server().rejoinSteps().orElseThrow().retainedCommits())
                .containsExactly(new RetainedCommits(
                        ClusterStates.TIMELINE, 3, true, onlyCopy().toString()));
        delete(onlyCopy());
        a.restartAgent().observe();
        assertThat(a.server().problems()).noneMatch(problem -> problem.contains("transactions committed"));
        assertThat(Files.readString(divergent().resolve("index.txt"))).contains("3 transactions committed");
    }

    @Test
    void without_pg_waldump_the_copies_are_kept_and_the_summary_says_why_there_are_no_details() throws IOException {
        a.restartAgent(LARGE_QUOTA, binariesWithout("pg_waldump")).rewindTo(b.asUpstream(), LIMIT);

        assertThat(a.observe().dataDirectory()).isEqualTo(DataDirectory.PRESENT);
        assertThat(onlySummary().gap().orElseThrow()).contains("pg_waldump is missing");
        assertThat(a.server().problems()).anyMatch(problem -> problem.contains("pg_waldump is missing"));
        assertThat(files(onlyCopy())).anyMatch(name -> name.startsWith("00000002"));
    }

    @Tag("slow")
    @Test
    void a_version_whose_pg_rewind_ignores_the_minimum_recovery_point_is_not_rewound() throws IOException {
        Path binaries = binariesWithout("postgres");
        for (String version : List.of("13.0", "13.1")) {
            reportVersion(binaries, version);
            assertThat(a.restartAgent(LARGE_QUOTA, binaries).rewindTo(b.asUpstream(), LIMIT))
                    .isInstanceOfSatisfying(
                            ActionResult.Failed.class,
                            failed -> assertThat(failed.extent()).isEqualTo(Extent.FOR_DATA));
            assertThat(a.observe().dataDirectory()).isEqualTo(DataDirectory.PRESENT);
        }

        reportVersion(binaries, "13.10");
        a.done(a.restartAgent(LARGE_QUOTA, binaries).rewindTo(b.asUpstream(), LIMIT));
    }

    @Tag("slow")
    @Test
    void an_interrupted_rewind_is_not_resumed_with_such_a_version() throws IOException {
        LocalPostgresServer interrupted = a.restartAgent(boundary -> {
            if (boundary == Boundary.PROGRAM_ENDED) {
                throw new InterruptedException("the agent is killed");
            }
        });
        assertThat(interrupted.rewindTo(b.asUpstream(), LIMIT)).isInstanceOf(ActionResult.Failed.class);
        assertThat(Thread.interrupted()).isTrue();
        Path binaries = binariesWithout("postgres");
        reportVersion(binaries, "13.1");

        ActionResult<?> resumed = a.restartAgent(LARGE_QUOTA, binaries)
                .rejoinSteps()
                .orElseThrow()
                .resumeRewind(b.asUpstream(), LIMIT);

        assertThat(a.failed(resumed)).contains("pg_rewind of PostgreSQL 13.1", "will be cloned");
    }

    /** Installs a {@code postgres} that reports this version, and is otherwise the real program. */
    private void reportVersion(Path binaries, String version) throws IOException {
        Path program = binaries.resolve("postgres");
        Files.writeString(
                program,
                "#!/bin/sh\n[ \"$1\" = --version ] && exec echo 'postgres (PostgreSQL) " + version + "'\nexec '"
                        + a.settings().binaries().resolve("postgres") + "' \"$@\"\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @Test
    void wal_above_the_quota_is_not_rewound_and_a_clone_retains_all_of_it() throws IOException {
        a.restartAgent(1 << 20, a.settings().binaries());

        assertThat(a.failed(a.server().rewindTo(b.asUpstream(), LIMIT)))
                .contains("postgres.divergent_wal_quota")
                .contains("Nothing was discarded");
        assertThat(a.observe().dataDirectory()).isEqualTo(DataDirectory.PRESENT);
        a.done(a.server().startFenced(LIMIT));
        a.done(a.server().cloneFrom(b.asUpstream(), LIMIT));

        Path moved = onlyMoved();
        assertThat(onlySummary().contents().commits()).isEqualTo(3);
        assertThat(a.server().problems())
                .anyMatch(problem -> problem.contains("clone from node-b")
                        && problem.contains("3 transactions committed")
                        && problem.contains(moved.toString()))
                .anyMatch(problem -> problem.contains("a previous data directory is retained ("));
        delete(moved);
        a.restartAgent().observe();
        assertThat(a.server().problems()).isEmpty();
    }

    @Test
    void after_a_forced_failover_commits_are_not_rewound_and_the_clone_retains_them() throws IOException {
        Promotion forced = new Promotion(
                new Epoch(2),
                1,
                ClusterStates.NODE_B,
                new Timeline(3),
                ClusterStates.TIMELINE,
                ClusterStates.FORK,
                "failover to node-b by anna",
                0);
        ClusterState state =
                ClusterStates.healthy().change().history(List.of(forced)).build();
        a.restartAgent(LARGE_QUOTA, binariesWithout("pg_waldump"))
                .context()
                .cluster()
                .set(state);
        assertThat(a.failed(a.server().rewindTo(b.asUpstream(), LIMIT)))
                .contains("may have transactions", "will be cloned");
        a.restartAgent(LARGE_QUOTA, b.settings().binaries()).context().cluster().set(state);

        assertThat(a.server().rewindTo(b.asUpstream(), LIMIT))
                .isInstanceOfSatisfying(ActionResult.Failed.class, failed -> {
                    assertThat(failed.extent()).isEqualTo(Extent.FOR_DATA);
                    assertThat(failed.reason()).contains("has 3 transactions", "will be cloned");
                });

        a.done(a.server().startFenced(LIMIT));
        assertThat(a.query("SELECT count(*)::text FROM kept")).containsExactly("2");
        a.done(a.server().cloneFrom(b.asUpstream(), LIMIT));
        assertThat(a.server().rejoinSteps().orElseThrow().retainedCommits())
                .containsExactly(new RetainedCommits(
                        ClusterStates.TIMELINE, 3, true, onlyMoved().toString()));
    }

    @Test
    void a_rewind_that_is_tried_again_keeps_the_same_wal_once() throws Exception {
        CrashingAgent lost = CrashingAgent.at(Boundary.BEFORE_MARKER);
        LocalPostgresServer itsServer = a.restartAgent(lost);
        lost.run(() -> itsServer.rewindTo(b.asUpstream(), LIMIT));
        lost.awaitCrash();
        Path copy = onlyCopy();

        a.restartAgent();
        a.done(a.server().startFenced(LIMIT));
        a.done(a.server().rewindTo(b.asUpstream(), LIMIT));

        assertThat(onlyCopy()).isEqualTo(copy);
    }

    private DivergenceSummary onlySummary() throws IOException {
        return DivergenceSummary.parse(Files.readString(onlyCopy().resolve("summary.txt")))
                .orElseThrow();
    }

    private Path divergent() {
        return a.settings().state().resolve("divergent");
    }

    private Path onlyCopy() throws IOException {
        try (Stream<Path> entries = Files.list(divergent())) {
            List<Path> copies = entries.filter(Files::isDirectory).toList();
            assertThat(copies).hasSize(1);
            return copies.get(0);
        }
    }

    private Path onlyMoved() throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> entries =
                Files.newDirectoryStream(a.settings().data().resolveSibling("."), "data.moved-*")) {
            entries.forEach(found::add);
        }
        assertThat(found).hasSize(1);
        return found.get(0).normalize();
    }

    private static List<String> files(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> String.valueOf(entry.getFileName())).toList();
        }
    }

    private Path binariesWithout(String name) throws IOException {
        Path directory = Files.createDirectory(servers.root().resolve("bin"));
        try (Stream<Path> programs = Files.list(a.settings().binaries())) {
            for (Path program : programs.toList()) {
                if (!String.valueOf(program.getFileName()).equals(name)) {
                    Files.createSymbolicLink(directory.resolve(program.getFileName()), program);
                }
            }
        }
        return directory;
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
