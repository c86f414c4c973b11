package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.DivergenceSummary.Removal;
import io.quorate.agent.postgres.wal.Divergence;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the data that rejoins retain: its summaries, its quota and its reports. */
class RetainedRejoinDataTest {
    private static final String HINT =
            " with 'clusterctl retained delete' ('clusterctl retained list' shows the names)";
    private static final long QUOTA = 100_000;
    private static final Timeline SECOND = new Timeline(2);
    private static final Divergence DIVERGENCE = new Divergence(
            at("0/3000148"),
            at("0/3000278"),
            List.of(new Divergence.WalRange(SECOND, Lsn.parse("0/3000148"), Lsn.parse("0/3000278"))));
    private static final WalContents CONTENTS = new WalContents(
            4,
            1,
            0,
            Optional.of("2026-11-21 18:14:28.2 UTC"),
            Optional.of("2026-11-21 18:14:28.2 UTC"),
            List.of(new WalContents.Touched("app.public.my table", 3)),
            0,
            2);

    @TempDir
    private Path directory;

    private ServerFiles files;
    private RetainedRejoinData retained;
    private final Problems problems = new Problems();

    @BeforeEach
    void make() {
        files = new ServerFiles(directory.resolve("data"), directory.resolve("state"));
        retained = new RetainedRejoinData(files, writer(), QUOTA);
    }

    @Test
    void a_summary_is_read_back_as_it_was_written() {
        DivergenceSummary complete = summary(CONTENTS, Optional.empty());
        DivergenceSummary incomplete = summary(CONTENTS, Optional.of("pg_waldump is missing\nin /bin"));

        assertThat(DivergenceSummary.parse(complete.text())).contains(complete);
        assertThat(DivergenceSummary.parse(incomplete.text()).orElseThrow().gap())
                .contains("pg_waldump is missing in /bin");
        assertThat(DivergenceSummary.parse("304 bytes of WAL\n")).isEmpty();
        assertThat(complete.text()).contains("pg_waldump --path=. --timeline=2 --start=0/3000148 --end=0/3000278");
    }

    @Test
    void removes_the_oldest_copies_above_the_quota_and_records_them_in_the_index() throws IOException {
        Path first = keep("20260101T000000.000Z", 40_000);
        Path second = keep("20260102T000000.000Z", 40_000);

        retained.removeBeyondQuota(10_000, Optional.empty());
        assertThat(first).exists();
        assertThat(retained.removable(55_000)).isGreaterThanOrEqualTo(40_000).isLessThan(80_000);
        retained.removeBeyondQuota(55_000, Optional.empty());

        assertThat(first).doesNotExist();
        assertThat(second).exists();
        assertThat(index()).contains("removed 20260101T000000.000Z").contains("postgres.divergent_wal_quota");
    }

    @Test
    void the_stored_field_decides_on_removal_and_the_operation_only_in_earlier_summaries() {
        assertThat(Removal.in("discarded_by: rewind to source-cluster\n")).isEqualTo(Removal.OPERATOR);
        assertThat(Removal.in("discarded_by: rewind to n2\n")).isEqualTo(Removal.QUOTA);
        assertThat(Removal.in("discarded_by: rewind to source-cluster2\nremoved_by: QUOTA\n"))
                .isEqualTo(Removal.QUOTA);
        assertThat(Removal.in("discarded_by: rewind to n2\nremoved_by: OPERATOR\n"))
                .isEqualTo(Removal.OPERATOR);
        assertThat(Removal.in("removed_by: LATER\n")).isEqualTo(Removal.OPERATOR);
    }

    @Test
    void never_removes_the_copy_that_was_just_made() throws IOException {
        Path copy = keep("20260101T000000.000Z", (int) QUOTA);

        retained.removeBeyondQuota(0, Optional.of(copy));

        assertThat(copy).exists();
    }

    @Test
    void whole_directories_are_counted_and_never_removed() throws IOException {
        Path moved = files.sibling(".moved-20260101T000000.000Z");
        Files.createDirectories(moved);
        Files.write(moved.resolve("file"), new byte[(int) QUOTA * 2]);
        retained.index().moved(moved, RetainedRejoinData.bytesBelow(moved));

        retained.removeBeyondQuota(QUOTA, Optional.empty());
        refresh();

        assertThat(moved).exists();
        assertThat(problems.all())
                .containsExactly("a previous data directory is retained (195 kB): " + moved
                        + "; delete those that are no longer needed" + HINT);
        Files.createDirectories(files.sibling(".moved-20260102T000000.000Z"));
        refresh();
        assertThat(problems.all())
                .singleElement()
                .asString()
                .contains("2 previous data directories")
                .contains("at least 195 kB");
    }

    @Test
    void size_excludes_directories_that_are_in_use_or_unreadable() throws IOException {
        Path wal = Files.createDirectories(directory.resolve("volume"));
        Files.write(wal.resolve("old"), new byte[7]);
        Path used = Files.createDirectory(wal.resolve("new"));
        Files.write(used.resolve("segment"), new byte[100]);
        Path closed = Files.createDirectory(wal.resolve("lost+found"));
        Files.setPosixFilePermissions(closed, Set.of());

        assertThat(RetainedRejoinData.bytesBelow(wal, List.of(used))).isEqualTo(7);

        Files.setPosixFilePermissions(closed, PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void copies_that_were_never_finished_are_removed_before_the_next() throws IOException {
        Path lost = Files.createDirectories(files.divergent().resolve("20260101T000000.000Z.copying"));
        Files.write(lost.resolve("000000020000000000000003"), new byte[10]);

        assertThat(retained.copies()).isEmpty();
        retained.removeUnfinishedCopies();
        Path copy = retained.finishCopies(retained.beginCopies());

        assertThat(lost).doesNotExist();
        assertThat(retained.copies())
                .extracting(RetainedRejoinData.RetainedCopy::path)
                .containsExactly(copy);
    }

    @Test
    void reports_retained_wal_until_it_is_removed() throws IOException {
        Path copy = keep("20260101T000000.000Z", 10);

        refresh();
        assertThat(problems.all())
                .containsExactly("a rewind to node-b at 2026-01-01T00:00:00Z discarded 304 bytes of WAL that only this"
                        + " node had (timeline 2, 0/3000148 to 0/3000278): 1 transaction committed, 0 rolled back, in"
                        + " app.public.my table; the WAL is retained in " + copy + " and described in "
                        + copy.resolve("summary.txt") + ". Recover any needed changes manually, then delete it" + HINT);

        Files.delete(copy.resolve("summary.txt"));
        refresh();
        assertThat(problems.all()).singleElement().asString().contains("summary could not be read");

        Files.delete(copy.resolve("000000020000000000000003"));
        Files.delete(copy);
        refresh();
        assertThat(problems.all()).isEmpty();
    }

    @Test
    void lists_the_latest_copies_and_counts_the_older_ones() throws IOException {
        for (int day = 1; day <= 5; day++) {
            keep("2026010" + day + "T000000.000Z", 10);
        }

        refresh();

        assertThat(problems.all()).hasSize(4).anyMatch(problem -> problem.contains("2 older copies"));
        assertThat(problems.all().get(0)).contains("20260103T000000.000Z");
    }

    @Test
    void summary_of_a_retained_directory_is_exempt_from_the_quota_and_reported_while_it_exists() throws IOException {
        Path moved = Files.createDirectories(files.sibling(".moved-20260101T000000.000Z"));
        Path copy = keep("20260101T000000.000Z", (int) QUOTA * 2);
        Files.writeString(
                copy.resolve("summary.txt"), summary(CONTENTS, Optional.empty()).text() + "place: " + moved + "\n");

        retained.removeBeyondQuota(QUOTA, Optional.empty());
        assertThat(copy).exists();
        refresh();
        assertThat(problems.all()).anyMatch(problem -> problem.contains("retained in " + moved));

        Files.delete(moved);
        refresh();
        assertThat(problems.all()).isEmpty();
    }

    private void refresh() {
        new RetainedDataReport(files, retained, problems).refresh();
    }

    private Path keep(String name, int bytes) throws IOException {
        Path copy = Files.createDirectories(files.divergent().resolve(name));
        Files.write(copy.resolve("000000020000000000000003"), new byte[bytes]);
        Files.writeString(
                copy.resolve("summary.txt"), summary(CONTENTS, Optional.empty()).text());
        return copy;
    }

    private String index() throws IOException {
        return Files.readString(files.divergent().resolve("index.txt"));
    }

    private DurableFiles writer() {
        return DurableFiles.ownedBy(FileOwner.of(directory));
    }

    private static DivergenceSummary summary(WalContents contents, Optional<String> gap) {
        return new DivergenceSummary(
                "node-a", "2026-01-01T00:00:00Z", "rewind to node-b", Removal.QUOTA, "7", DIVERGENCE, 0, contents, gap);
    }

    private static WalPosition at(String lsn) {
        return new WalPosition(SECOND, Lsn.parse(lsn));
    }
}
