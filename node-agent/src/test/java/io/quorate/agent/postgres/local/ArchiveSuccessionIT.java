package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.feature.detach.CopiedData;
import io.quorate.agent.feature.reconcile.ServerRepair;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.archive.ArchiveReports;
import io.quorate.agent.postgres.archive.ServerArchive;
import io.quorate.agent.postgres.wal.HistoryFiles;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests WAL archiving after a primary is lost before it has archived its last WAL, and after reserved timeline numbers
 * were never used.
 */
@Tag("backup")
class ArchiveSuccessionIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    /** The archive_command from the PostgreSQL manual, which refuses existing files. */
    private static final String REFUSING = "test ! -f %1$s/%%f && cp %%p %1$s/%%f";

    /** The same command in a form that the agent does not recognize. It logs every call. */
    private static final String OPAQUE = "echo %%f >>%1$s/calls; " + REFUSING;

    private final List<Promotion> promotions = new ArrayList<>();
    private final List<String> events = new ArrayList<>();
    private ArchiveReports reports = ArchiveReports.NONE;
    private TestServers servers;
    private TestServer a;
    private TestServer b;
    private Path archive;
    private Path backup;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        b = servers.node(1);
        archive = servers.root().resolve("archive");
        backup = servers.root().resolve("backup");
        TestServers.makeDirectory(archive);
        DurableFiles.ownedBy(FileOwner.of(archive)).makeDirectory(backup);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"cp %%p %1$s/%%f", "test ! -e %1$s/%%f && cp %%p %1$s/%%f"})
    void next_primary_completes_the_archive(String command) throws Exception {
        archiveBy(a, command);
        archiveBy(b, command);
        servers.initialise(a);
        a.done(a.server().startFenced(LIMIT));
        promote(a, 2);
        servers.makeStandby(b, a);
        WalPosition archivedUpTo = backUp();
        loseWithWalThatIsNotArchived();

        promote(b, 5);

        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);
        assertThat(awaitEvent(archiving)).contains("archiving files that previous primaries");
        // The archiver checks for work once a minute, and whenever a segment is completed.
        b.execute("INSERT INTO t SELECT generate_series(1, 1000)");
        b.execute("SELECT pg_switch_wal()");
        servers.await(
                () -> poll(archiving).isEmpty() && isCompleteUpTo(5, archiving) && isIdle(b),
                () -> "the archive is complete: " + archiving.mark() + ", " + files(archive));

        assertThat(files(archive)).contains("00000002.history", "00000003.history", "00000004.history");
        assertThat(restoredRows()).containsExactly("3000");
    }

    @Tag("slow")
    @Test
    void no_file_is_offered_twice_after_a_switchover_or_a_restart_in_place() throws Exception {
        serveAndBackUp(OPAQUE);
        ServerArchive previousArchiving = a.upkeep().archive();
        awaitWhilePolling(previousArchiving, () -> previousArchiving.mark().isPresent());
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(previousArchiving.mark().orElseThrow());
        writeSegments(a);
        a.done(a.server().stopFast(LIMIT));
        promote(b, 3);

        reports = new ArchiveReports(List.of(), true);
        awaitArchivedWhilePolling(archiving, writeSegments(b).get(2));
        assertThat(isCompleteUpTo(3, archiving))
                .as("before the previous primary has reported")
                .isFalse();
        previousArchiving.refreshMark();
        reports = new ArchiveReports(previousArchiving.mark().stream().toList(), true);
        awaitWhilePolling(archiving, () -> isCompleteUpTo(3, archiving));

        reports = ArchiveReports.NONE;
        b.done(b.server().stopFast(LIMIT));
        b.done(b.server().startFenced(LIMIT));
        promote(b, 4);
        String last = writeSegments(b).get(2);
        awaitWhilePolling(
                archiving,
                () -> isCompleteUpTo(4, archiving)
                        && isIdle(b)
                        && files(archive).contains(last));

        assertThat(Files.readAllLines(archive.resolve("calls"))).doesNotHaveDuplicates();
        assertThat(events).isEmpty();
        assertThat(restoredRowsOf(b)).containsExactly("1012");
    }

    @Tag("slow")
    @Test
    void after_a_failover_the_archiver_is_offered_only_what_the_archive_lacks() throws Exception {
        WalPosition archivedUpTo = serveAndBackUp(REFUSING);
        loseWithWalThatIsNotArchived();
        Files.writeString(archive.resolve("00000003.history"), "2\t0/5000000\tno recovery target specified\n");
        promote(b, 5);
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);

        String last = writeSegments(b).get(2);
        awaitWhilePolling(
                archiving,
                () -> isCompleteUpTo(5, archiving)
                        && isIdle(b)
                        && files(archive).contains(last));

        assertThat(b.query("SELECT failed_count::text FROM pg_stat_archiver")).containsExactly("0");
        assertThat(restoredRowsOf(b)).containsExactly("2004");
    }

    @Tag("slow")
    @Test
    void inherited_segments_are_archived_if_the_first_mark_arrives_after_the_promotion() throws Exception {
        WalPosition archivedUpTo = serveAndBackUp(REFUSING);
        loseWithWalThatIsNotArchived();
        promote(b, 5);
        ServerArchive archiving = b.upkeep().archive();
        awaitOwnHistory();
        reports = new ArchiveReports(List.of(), true);
        var _ = poll(archiving);

        reports = new ArchiveReports(List.of(archivedUpTo), false);
        awaitWhilePolling(archiving, () -> archiving.mark().isPresent() && isCompleteUpTo(5, archiving));

        assertThat(files(archive)).containsAll(unarchivedOf(a));
    }

    @Tag("slow")
    @Test
    void a_segment_that_an_unknown_command_refuses_is_kept_and_newer_ones_go_first() throws Exception {
        WalPosition archivedUpTo = serveAndBackUp(OPAQUE);
        loseWithWalThatIsNotArchived();
        String duplicate = WalSegments.name(archivedUpTo.timeline(), archivedUpTo.lsn(), 16 << 20);
        promote(b, 5);
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);

        awaitWhilePolling(archiving, () -> isCompleteUpTo(5, archiving) && isIdle(b));

        List<String> calls = Files.readAllLines(archive.resolve("calls"));
        assertThat(calls.subList(0, calls.lastIndexOf(duplicate))).anyMatch(name -> name.matches("00000005.{16}"));
        assertThat(b.settings().state().resolve("unconfirmed/" + duplicate))
                .hasSameBinaryContentAs(archive.resolve(duplicate));
        assertThat(events).anyMatch(event -> event.contains(duplicate) && event.contains("a copy is kept"));
        assertThat(restoredRows()).containsExactly("2000");
    }

    /** The new primary lacks a segment after its mark, as after a clone. */
    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_gap_is_reported_only_if_the_archive_lacks_the_segment(boolean isInArchive) throws Exception {
        assertGapReport(serveAndBackUp(REFUSING), isInArchive);
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_gap_is_reported_only_if_pgbackrest_lacks_the_segment(boolean isInArchive) throws Exception {
        String tool = "pgbackrest --stanza=t --repo1-path=" + archive + " --lock-path=" + archive + "/lock"
                + " --log-level-file=off --pg1-path=\"${PGDATA:-$(pwd -P)}\"";
        archiveBy(a, tool + " archive-push \"%%p\"");
        archiveBy(b, tool + " archive-push \"%%p\"");
        servers.initialise(a);
        a.done(a.server().startFenced(LIMIT));
        promote(a, 2);
        a.execute("COPY (SELECT WHERE false) TO PROGRAM '" + tool + " --no-online stanza-create'");
        servers.makeStandby(b, a);

        assertGapReport(backUp(), isInArchive);
    }

    private void assertGapReport(WalPosition archivedUpTo, boolean isInArchive) throws Exception {
        String second = writeSegments(a).get(1);
        a.execute("CHECKPOINT");
        awaitReplayed();
        b.execute("CHECKPOINT");
        awaitArchivedSegment();
        assertThat(a.server().kill(LIMIT)).isTrue();
        promote(b, 3);
        Files.deleteIfExists(b.dataFile("pg_wal/" + second));
        if (!isInArchive) {
            try (Stream<Path> all = Files.walk(archive)) {
                Files.delete(
                        all.filter(file -> String.valueOf(file.getFileName()).startsWith(second))
                                .findAny()
                                .orElseThrow());
            }
        }
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);

        awaitWhilePolling(archiving, () -> isCompleteUpTo(3, archiving));

        assertThat(events.stream()
                        .filter(event -> event.contains("WAL starting at") || event.contains("whether WAL from")))
                .hasSize(isInArchive ? 0 : 1)
                .allMatch(event -> event.contains("segment " + second + " is missing"));
        assertThat(Files.exists(b.settings().state().resolve("archive_gap.txt")))
                .isEqualTo(!isInArchive);
    }

    /** The step that a promotion has reached when its node is lost. */
    enum Step {
        RESERVED,
        PLACEHOLDERS_WRITTEN,
        PROMOTED,
        HISTORY_ARCHIVED,
        SEGMENT_ARCHIVED
    }

    /** The agent of the next primary also crashes, after its first poll of the archive. */
    @Tag("slow")
    @ParameterizedTest
    @EnumSource
    void a_restore_has_all_rows_at_whichever_step_a_promotion_was_lost(Step step) throws Exception {
        WalPosition archivedUpTo = serveAndBackUp("test ! -e %1$s/%%f && cp %%p %1$s/%%f");
        a.upkeep().archive().recordPrimaryMark(archivedUpTo);
        loseWithWalThatIsNotArchived();
        losePromotionOfB(step);

        archiveBy(a, "test ! -e %1$s/%%f && cp %%p %1$s/%%f");
        a.done(a.server().startFenced(LIMIT));
        promote(a, 5);
        assertThat(poll(a.upkeep().archive())).hasSizeLessThan(2);
        ServerArchive archiving = new ServerRepair(a.restartAgent().context()).archive();
        a.execute("INSERT INTO t SELECT generate_series(1, 1000)");
        String end = a.completeSegment();
        awaitWhilePolling(
                archiving, () -> isCompleteUpTo(5, archiving) && files(archive).contains(end));

        assertThat(restoredRows()).containsExactly("3000");
    }

    private void losePromotionOfB(Step step) throws Exception {
        if (step == Step.PLACEHOLDERS_WRITTEN) {
            assertThat(new HistoryFiles(b.settings().data()).reserve(new Timeline(4)))
                    .hasSize(1);
        } else if (step != Step.RESERVED) {
            if (step == Step.PROMOTED) {
                archiveBy(b, "false");
                b.done(b.server().reload(LIMIT));
            }
            servers.promote(b, 4);
        }
        if (step == Step.HISTORY_ARCHIVED || step == Step.SEGMENT_ARCHIVED) {
            servers.await(() -> files(archive).contains("00000004.history"), () -> "b has archived its history");
        }
        if (step == Step.SEGMENT_ARCHIVED) {
            String last = writeSegments(b).get(2);
            servers.await(() -> files(archive).contains(last), () -> "b has archived " + last);
        }
        assertThat(b.server().kill(LIMIT)).isTrue();
    }

    /** The first file is archived and the next ones fail, as quickly as a command that refuses an existing file. */
    @Tag("slow")
    @Test
    void brief_archive_outage_is_not_mistaken_for_a_complete_archive() throws Exception {
        Path reachable = Files.createFile(servers.root().resolve("reachable"));
        WalPosition archivedUpTo = serveAndBackUp("test -e " + reachable + " && cp %%p %1$s/%%f");
        loseWithWalThatIsNotArchived();
        List<String> lost = unarchivedOf(a);
        promote(b, 5);
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);
        awaitOwnHistory();

        Files.delete(reachable);
        List<String> reported = poll(archiving);
        Files.createFile(reachable);
        reported.addAll(poll(archiving));

        assertThat(isCompleteUpTo(5, archiving) && !files(archive).containsAll(lost))
                .as(() -> "the archive is marked complete, " + archiving.mark() + ", but lacks " + lost + ": "
                        + files(archive) + "; events: " + reported + ", problems: "
                        + b.server().problems())
                .isFalse();
    }

    /** cp leaves such a partial file when its host is lost, or when the agent kills it after a minute. */
    @Tag("slow")
    @Test
    void partial_file_in_the_archive_does_not_count_as_archived() throws Exception {
        WalPosition archivedUpTo = serveAndBackUp("test ! -e %1$s/%%f && cp %%p %1$s/%%f");
        loseWithWalThatIsNotArchived();
        Path half = archive.resolve(unarchivedOf(a).get(0));
        DurableFiles.ownedBy(FileOwner.of(archive)).write(half, new byte[1 << 20]);
        promote(b, 5);
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);
        awaitOwnHistory();

        String newer = writeSegments(b).get(2);

        awaitWhilePolling(
                archiving,
                () -> files(archive).contains(newer)
                        && b.server().problems().toString().contains(half.getFileName() + " that differs"));
        assertThat(isCompleteUpTo(5, archiving))
                .as("the archive is marked complete")
                .isFalse();

        Files.delete(half);
        awaitWhilePolling(archiving, () -> isCompleteUpTo(5, archiving) && isIdle(b));
        assertThat(restoredRowsOf(b)).containsExactly("2004");
    }

    /**
     * WAL-G never replaces a history file with different content, and the PostgreSQL manual advises the same for every
     * file.
     */
    @Tag("slow")
    @Test
    void the_archiver_is_not_held_up_by_the_history_of_a_primary_that_was_lost_at_once() throws Exception {
        WalPosition archivedUpTo =
                serveAndBackUp("if test -e %1$s/%%f; then cmp -s %%p %1$s/%%f; else cp %%p %1$s/%%f; fi");
        loseWithWalThatIsNotArchived();
        Files.writeString(archive.resolve("00000003.history"), "2\t0/5000000\tno recovery target specified\n");
        promote(b, 5);
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);
        awaitEvent(archiving);

        b.execute("INSERT INTO t SELECT generate_series(1, 1000)");
        String end = b.completeSegment();

        awaitArchivedWhilePolling(archiving, end);
    }

    /**
     * Simulates a slow archive, for example over SSH, after a failover. The mark lags, so the archive already has the
     * first of the files.
     */
    @Tag("slow")
    @Test
    void an_archive_that_refuses_slowly_does_not_hold_the_archiver_up() throws Exception {
        WalPosition archivedUpTo = serveAndBackUp("if test -e %1$s/%%f; then sleep 5; false; else cp %%p %1$s/%%f; fi");
        loseWithWalThatIsNotArchived();
        promote(b, 5);
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);
        awaitEvent(archiving);

        b.execute("INSERT INTO t SELECT generate_series(1, 1000)");
        String end = b.completeSegment();

        awaitArchivedWhilePolling(archiving, end);
    }

    /** The next primary removed that WAL long ago, because it had marked it as archived. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_rewind_or_clone_preserves_unarchived_wal_except_for_the_diverged_part(boolean isCloned) throws Exception {
        Path reachable = serveWithoutKeptWal();
        List<String> waiting = writeSegments(a);
        a.execute("CHECKPOINT");
        awaitReplayed();
        b.execute("CHECKPOINT");
        b.done(b.server().stopFast(LIMIT));
        List<String> diverged = writeSegments(a);
        assertThat(a.server().kill(LIMIT)).isTrue();
        b.done(b.server().startFenced(LIMIT));
        promote(b, 5);
        assertThat(segmentsOf(b)).as("what b has").doesNotContainAnyElementsOf(waiting);

        if (isCloned) {
            a.done(a.server().startFenced(LIMIT));
            a.done(a.server().cloneFrom(b.asUpstream(), LIMIT));
            servers.startStandby(a, b);
        } else {
            a.done(a.server().rewindTo(b.asUpstream(), LIMIT));
        }
        assertThat(segmentsOf(a)).as("what a recovery reads").doesNotContainAnyElementsOf(waiting);
        a.restartAgent();
        Files.createFile(reachable);
        a.upkeep().reconcile(false, LIMIT);

        assertThat(files(archive)).containsAll(waiting).doesNotContainAnyElementsOf(diverged);
        try (Stream<Path> left = Files.walk(a.settings().state().resolve("unarchived"))) {
            assertThat(left.filter(Files::isRegularFile)).isEmpty();
        }
    }

    @Tag("slow")
    @Test
    void next_primary_keeps_inherited_wal_while_the_archive_is_unavailable() throws Exception {
        Path reachable = serveWithoutKeptWal();
        WalPosition archivedUpTo = new WalPosition(
                new Timeline(2),
                Lsn.parse(a.query("SELECT pg_current_wal_lsn()::text").get(0)));
        List<String> waiting = writeSegments(a);
        awaitReplayed();
        assertThat(a.server().kill(LIMIT)).isTrue();
        Files.writeString(b.settings().userConfig(), "wal_keep_size = 128MB\n", StandardOpenOption.APPEND);
        b.execute("SELECT pg_reload_conf()");
        promote(b, 5);
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);

        assertThat(poll(archiving)).isEmpty();
        b.execute("SELECT pg_drop_replication_slot(slot_name)::text FROM pg_replication_slots");
        writeSegments(b);
        writeSegments(b);
        writeSegments(b);
        b.execute("CHECKPOINT");
        Files.createFile(reachable);

        awaitArchivedWhilePolling(archiving, writeSegments(b).get(0));
        assertThat(files(archive)).containsAll(waiting);
    }

    /** A node that was lost right after its promotion had branched off the same timeline in the same segment. */
    @Tag("slow")
    @Test
    void the_archiver_is_not_held_up_by_a_partial_file_that_the_archive_has_from_another_promotion() throws Exception {
        WalPosition archivedUpTo = serveAndBackUp("case %%f in 00000002*.partial) false;; *) cp %%p %1$s/%%f;; esac");
        loseWithWalThatIsNotArchived();
        promote(b, 5);
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);

        awaitArchivedWhilePolling(archiving, writeSegments(b).get(0));
    }

    /**
     * Simulates two outages, or a repository with space for small files only. The script exits with pgBackRest's code
     * for that case.
     */
    @Tag("slow")
    @Test
    void file_that_pgbackrest_repeatedly_fails_on_does_not_count_as_archived() throws Exception {
        Path failing = servers.root().resolve("failing");
        Path script = Files.writeString(
                servers.root().resolve("pgbackrest"),
                "#!/bin/sh\ngrep -qsx \"${2##*/}\" " + failing + " && exit 104\ncp \"$2\" " + archive + "\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
        WalPosition archivedUpTo = serveAndBackUp(script + " archive-push %%p");
        loseWithWalThatIsNotArchived();
        String lost = unarchivedOf(a).get(0);
        Files.writeString(failing, lost + "\n");
        promote(b, 5);
        ServerArchive archiving = b.upkeep().archive();
        archiving.recordPrimaryMark(archivedUpTo);

        awaitWhilePolling(
                archiving,
                () -> isCompleteUpTo(5, archiving)
                        || b.server().problems().toString().contains(lost));
        assertThat(isCompleteUpTo(5, archiving))
                .as("the archive is marked complete")
                .isFalse();

        Files.delete(failing);
        // Completing a segment wakes the archiver. In PostgreSQL 13 a reload does not, and the archiver would retry
        // only after a minute.
        b.execute("INSERT INTO t VALUES (0)");
        b.execute("SELECT pg_switch_wal()");
        awaitWhilePolling(archiving, () -> isCompleteUpTo(5, archiving));
        assertThat(files(archive)).contains(lost);
        assertThat(b.server().problems()).noneMatch(problem -> problem.contains(lost));
    }

    /** Starts the cluster and makes the archive unavailable. Creating the returned file makes it available again. */
    private Path serveWithoutKeptWal() throws IOException {
        Files.writeString(a.settings().userConfig(), "wal_keep_size = 0\n");
        Files.writeString(b.settings().userConfig(), "wal_keep_size = 0\n");
        Path reachable = Files.createFile(servers.root().resolve("reachable"));
        serveAndBackUp("test -e " + reachable + " && cp %%p %1$s/%%f");
        Files.delete(reachable);
        return reachable;
    }

    /** Writes and completes three segments, and returns their names. */
    private static List<String> writeSegments(TestServer primary) {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            primary.execute("INSERT INTO t VALUES (0)");
            names.add(primary.completeSegment());
        }
        primary.execute("INSERT INTO t VALUES (0)");
        return names;
    }

    private static List<String> segmentsOf(TestServer node) throws IOException {
        return List.copyOf(new WalSegments(node.settings().data().resolve("pg_wal")).names());
    }

    private WalPosition serveAndBackUp(String command) throws IOException {
        archiveBy(a, command);
        archiveBy(b, command);
        servers.initialise(a);
        a.done(a.server().startFenced(LIMIT));
        promote(a, 2);
        servers.makeStandby(b, a);
        return backUp();
    }

    private void awaitArchivedWhilePolling(ServerArchive archiving, String end) {
        awaitWhilePolling(archiving, () -> files(archive).contains(end));
    }

    /** Waits for the condition while polling the archive as the agent does. */
    private void awaitWhilePolling(ServerArchive archiving, BooleanSupplier condition) {
        servers.await(
                () -> {
                    var _ = poll(archiving);
                    return condition.getAsBoolean();
                },
                () -> "archiving progresses: " + archiving.mark() + ", " + files(archive));
    }

    private static List<String> unarchivedOf(TestServer node) throws IOException {
        return List.copyOf(new WalSegments(node.settings().data().resolve("pg_wal")).unarchived());
    }

    private void awaitOwnHistory() {
        WalSegments wal = new WalSegments(b.settings().data().resolve("pg_wal"));
        servers.await(() -> wal.isArchived("00000005.history"), () -> "b has archived its own history");
    }

    private String awaitEvent(ServerArchive archiving) {
        List<String> reported = new ArrayList<>();
        servers.await(
                () -> reported.addAll(poll(archiving)), () -> "b has archived its own history: " + files(archive));
        assertThat(reported).hasSize(1);
        return reported.get(0);
    }

    private static boolean isCompleteUpTo(long timeline, ServerArchive archiving) {
        return archiving.mark().orElseThrow().timeline().equals(new Timeline(timeline));
    }

    private List<String> poll(ServerArchive archiving) {
        try {
            List<String> reported = new ArrayList<>(archiving.poll(promotions, reports, LIMIT));
            events.addAll(reported);
            return reported;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static boolean isIdle(TestServer node) {
        return node.query("SELECT count(*)::text FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'")
                .contains("0");
    }

    private void archiveBy(TestServer node, String command) throws IOException {
        Files.writeString(
                node.settings().userConfig(),
                "archive_mode = on\narchive_command = '" + String.format(command, archive) + "'\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    private void promote(TestServer node, long timeline) {
        Promoted done = servers.promote(node, timeline);
        promotions.add(new Promotion(
                new Epoch(timeline),
                1,
                node.settings().node(),
                done.timeline(),
                done.parentTimeline(),
                done.forkLsn(),
                "a test",
                0));
    }

    /** Takes a base backup, and returns the position up to which the archive is complete. */
    private WalPosition backUp() {
        a.execute("CREATE TABLE t (a int)");
        a.execute("INSERT INTO t SELECT generate_series(1, 1000)");
        assertThat(a.runManually(
                                "pg_basebackup",
                                "--host=" + a.settings().state().resolve("socket"),
                                "--port=" + a.settings().port(),
                                "--username=postgres",
                                "--checkpoint=fast",
                                "--wal-method=none",
                                "--pgdata=" + backup)
                        .isSuccess())
                .isTrue();
        awaitArchivedSegment();
        String next = a.query("SELECT (pg_current_wal_lsn())::text").get(0);
        return new WalPosition(new Timeline(2), Lsn.parse(next));
    }

    /**
     * Completes the current segment and waits for the archiver to be idle. It does not wait for a name, because
     * PostgreSQL 17 and later return the new segment's name if nothing was written since the last switch.
     */
    private void awaitArchivedSegment() {
        a.execute("SELECT pg_switch_wal()");
        servers.await(() -> isIdle(a), () -> "all of a is archived: " + files(archive));
    }

    /** Kills the primary with WAL that is not archived. The first of the segments is archived nevertheless. */
    private void loseWithWalThatIsNotArchived() throws IOException {
        a.execute("CREATE TABLE filler (a int)");
        awaitArchivedSegment();
        Files.writeString(a.settings().userConfig(), "archive_command = 'false'\n", StandardOpenOption.APPEND);
        a.execute("SELECT pg_reload_conf()");
        a.execute("INSERT INTO t SELECT generate_series(1, 1000)");
        a.execute("SELECT pg_switch_wal()");
        a.execute("INSERT INTO filler VALUES (1)");
        a.execute("SELECT pg_switch_wal()");
        a.execute("INSERT INTO filler VALUES (1)");
        awaitReplayed();
        assertThat(a.server().kill(LIMIT)).isTrue();
    }

    private void awaitReplayed() {
        String end = a.query("SELECT pg_current_wal_flush_lsn()::text").get(0);
        servers.await(
                () -> b.query("SELECT (pg_last_wal_replay_lsn() >= '" + end + "')::text")
                        .contains("true"),
                () -> "b has all of it");
    }

    /** Finishes the primary's current segment, and restores when that is archived. */
    private List<String> restoredRowsOf(TestServer primary) throws IOException {
        primary.execute("SELECT pg_switch_wal()");
        servers.await(() -> isIdle(primary), () -> "everything is archived: " + files(archive));
        return restoredRows();
    }

    /** Detaches the backup, recovers it as the PostgreSQL manual describes, and returns its row count. */
    private List<String> restoredRows() throws IOException {
        a.done(new CopiedData(Optional.of(a.settings().data()), backup).detach());
        put("recovery.signal", "");
        put("pg_hba.conf", "local all all trust\n");
        put(
                "postgresql.conf",
                "listen_addresses = ''\nunix_socket_directories = '" + backup + "'\nhot_standby = off\n"
                        + "restore_command = 'cp " + archive + "/%f %p'\nrecovery_target_timeline = 'latest'\n");
        String data = "--pgdata=" + backup;
        assertThat(a.runManually("pg_ctl", "start", "--wait", "--timeout=60", "--log=" + backup + "/log", data)
                        .isSuccess())
                .as(() -> read("log"))
                .isTrue();
        try {
            List<String> rows = new ArrayList<>();
            servers.await(() -> rows.addAll(countRows()), () -> "the recovery ends: " + read("log"));
            return rows;
        } finally {
            a.runManually("pg_ctl", "stop", "--mode=immediate", data);
        }
    }

    /** Returns the row count, or an empty list during recovery. */
    private List<String> countRows() {
        ProgramRun count = a.runManually(
                "psql",
                "--host=" + backup,
                "--username=postgres",
                "--no-align",
                "--tuples-only",
                "--command=SELECT count(*) FROM t");
        return count.isSuccess() ? count.output().lines().toList() : List.of();
    }

    private void put(String name, String text) throws IOException {
        DurableFiles.ownedBy(FileOwner.of(archive)).write(backup.resolve(name), text);
    }

    private String read(String name) {
        try {
            return Files.readString(backup.resolve(name));
        } catch (IOException e) {
            return e.toString();
        }
    }

    private static List<String> files(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
