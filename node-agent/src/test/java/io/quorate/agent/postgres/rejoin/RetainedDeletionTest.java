package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.ServerContexts;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deletes retained data in the layouts that clones, restores, upgrades and operators produce. */
class RetainedDeletionTest {
    private static final String OLD = "data.moved-20260101T000000.000Z";
    private static final String OTHER = "data.moved-20260102T000000.000Z-before-restore-postgresql-15";
    private static final String CLONED = "n1.cloned-20260101T000000.000Z";
    private static final String SEGMENT = "000000010000000000000001";

    @TempDir
    private Path temporary;

    private Path root;
    private Path data;
    private ServerContext context;

    @BeforeEach
    void createNode() throws IOException {
        root = temporary.toRealPath();
        data = dataDirectory("data", 15);
        context = ServerContexts.below(root);
    }

    private Path file(String path) throws IOException {
        Path file = root.resolve(path);
        Files.createDirectories(file.getParent());
        return Files.write(file, new byte[100]);
    }

    private Path dataDirectory(String name, int version) throws IOException {
        file(name + "/base/1/1259");
        Files.write(
                file(name + "/global/pg_control"),
                ByteBuffer.allocate(100)
                        .order(ByteOrder.nativeOrder())
                        .putLong(7)
                        .array());
        Files.writeString(root.resolve(name + "/PG_VERSION"), version + "\n");
        Files.createDirectory(root.resolve(name + "/pg_tblspc"));
        return root.resolve(name);
    }

    private void link(String link, String target) throws IOException {
        Files.createSymbolicLink(root.resolve(link), root.resolve(target));
    }

    private List<RetainedEntry> entries() throws IOException {
        return new RetainedInventory(context).entries();
    }

    private RetainedEntry entry(String name) throws IOException {
        return entries().stream()
                .filter(entry -> entry.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private void delete(String name) throws IOException, OperationFailed {
        new RetainedDeletion(context, files -> {}).delete(entry(name), "alice");
    }

    private List<Path> tree() throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(path -> !path.startsWith(root.resolve("state")))
                    .sorted()
                    .toList();
        }
    }

    private void createWithLinks() throws IOException {
        dataDirectory(OLD, 15);
        file("fast/" + CLONED + "/PG_15_1/5/1");
        file("fast/" + CLONED + "/PG_15_1/5/2");
        link(OLD + "/pg_tblspc/1", "fast/" + CLONED);
        file("slow/PG_15_1/5/1");
        link(OLD + "/pg_tblspc/2", "slow");
        file("wal/" + SEGMENT);
        file("wal/archive_status/" + SEGMENT + ".done");
        link(OLD + "/pg_wal", "wal");
    }

    @Test
    void a_deletion_that_is_interrupted_after_any_file_leaves_nothing_usable_and_can_be_repeated() throws Exception {
        file("fast/PG_15_1/5/1");
        link("data/pg_tblspc/1", "fast");
        file("slow/PG_14_1/of-another-server");
        file("wal/notes.txt");
        file("wal/wal.cloned-20260101T000000.000Z/" + SEGMENT);
        link("data/pg_wal", "wal/wal.cloned-20260101T000000.000Z");
        List<Path> others = tree();
        int interrupted = 0;
        for (int last = 1; last == interrupted + 1; last++) {
            createWithLinks();
            int stop = last;
            RetainedDeletion deletion = new RetainedDeletion(context, files -> {
                if (files == stop) {
                    Thread.currentThread().interrupt();
                }
            });
            try {
                deletion.delete(entry(OLD), "alice");
            } catch (InterruptedIOException expected) {
                assertThat(Thread.interrupted()).isTrue();
                interrupted++;
                assertThat(new RetainedDirectories(context.files()).moved()).isEmpty();
                assertThat(entry(OLD).isIncomplete()).isTrue();
                assertThat(entry(OLD).path().resolve("global/pg_control")).doesNotExist();
                assertThat(context.problems().all()).singleElement().asString().contains("has not finished");
                delete(OLD);
            }
            assertThat(tree()).isEqualTo(others);
            assertThat(context.problems().all()).isEmpty();
        }
        assertThat(interrupted).isGreaterThan(8);
        assertThat(context.files().divergent().resolve("index.txt")).content().contains("removed " + OLD, "alice");
    }

    @Test
    void the_listing_has_the_time_the_reason_and_the_size_with_linked_directories() throws Exception {
        createWithLinks();
        dataDirectory(OTHER, 15);
        dataDirectory("data.old", 15);

        assertThat(entries()).extracting(RetainedEntry::name).containsExactly(OLD, OTHER);
        assertThat(entry(OLD).time()).isEqualTo(Instant.parse("2026-01-01T00:00:00Z"));
        assertThat(entries())
                .extracting(RetainedEntry::reason)
                .containsExactly(RetainedEntry.Reason.CLONE, RetainedEntry.Reason.RESTORE);
        assertThat(entries()).extracting(RetainedEntry::isReturnable).containsExactly(false, true);
        DeletionPlan plan = DeletionPlan.of(context, entry(OLD));
        assertThat(plan.bytes()).isEqualTo(703);
        assertThat(plan.linked()).hasSize(3).contains(root.resolve("wal"), root.resolve("slow/PG_15_1"));
    }

    @Test
    void a_shared_directory_stays_until_its_last_user_is_deleted() throws Exception {
        createWithLinks();
        dataDirectory(OTHER, 15);
        link("alias", "slow");
        link(OTHER + "/pg_tblspc/9", "alias");
        link("data/pg_wal", "wal");
        dataDirectory("data.old", 15);
        link("data.old/pg_tblspc/1", "fast/" + CLONED);

        assertThat(DeletionPlan.of(context, entry(OLD)).kept()).hasSize(3);
        delete(OLD);
        assertThat(root.resolve("slow/PG_15_1/5/1")).exists();
        delete(OTHER);

        assertThat(root.resolve("slow")).isEmptyDirectory();
        assertThat(root.resolve("wal/" + SEGMENT)).exists();
        assertThat(root.resolve("fast/" + CLONED + "/PG_15_1/5/1")).exists();
    }

    @Test
    void after_an_undo_the_retained_wal_is_deleted_inside_the_current_wal_directory() throws Exception {
        dataDirectory(OLD, 15);
        Path current = file("wal/" + SEGMENT);
        link("data/pg_wal", "wal");
        Path old = file("wal/wal.cloned-20260101T000000.000Z/" + SEGMENT);
        link(OLD + "/pg_wal", "wal/wal.cloned-20260101T000000.000Z");

        delete(OLD);

        assertThat(current).exists();
        assertThat(old.getParent()).doesNotExist();
    }

    @Test
    void a_link_into_the_current_data_is_not_followed() throws Exception {
        dataDirectory(OLD, 15);
        Path inside = file("data/inner/PG_15_1/5/1");
        link(OLD + "/pg_tblspc/1", "data/inner");
        link(OLD + "/log", "data/base");

        delete(OLD);

        assertThat(inside).exists();
        assertThat(data.resolve("base/1/1259")).exists();
    }

    @Test
    void data_through_which_the_current_data_links_is_refused() throws Exception {
        createWithLinks();
        link("data/pg_wal", OLD + "/pg_wal");
        dataDirectory(OTHER, 15);
        link("data/base/2", OTHER + "/base/1");
        link("data.moved-alias", "data");
        List<Path> before = tree();

        for (String name : List.of(OLD, OTHER, "data.moved-alias")) {
            assertThatThrownBy(() -> delete(name)).hasMessageContaining(data + " uses files in it");
        }

        assertThat(tree()).isEqualTo(before);
    }

    @Test
    void a_retained_directory_that_is_a_symbolic_link_is_deleted_with_its_target() throws Exception {
        List<Path> before = tree();
        dataDirectory("elsewhere", 15);
        link(OLD, "elsewhere");

        delete(OLD);

        assertThat(tree()).isEqualTo(before);
    }

    @Test
    void hard_links_of_an_upgrade_keep_their_content_and_free_no_space() throws Exception {
        Path old = dataDirectory(OLD, 14);
        Files.move(old.resolve("global/pg_control"), old.resolve("global/pg_control.old"));
        Path table = file("fast/PG_15_1/5/1");
        Files.createLink(Files.createDirectory(root.resolve("fast/PG_14_1")).resolve("1"), table);
        link("data/pg_tblspc/1", "fast");
        link(OLD + "/pg_tblspc/1", "fast");

        assertThat(entry(OLD).reason()).isEqualTo(RetainedEntry.Reason.UPGRADE);
        assertThat(DeletionPlan.of(context, entry(OLD)).sharedBytes()).isEqualTo(100);
        delete(OLD);

        assertThat(table).hasSize(100);
        assertThat(root.resolve("fast/PG_14_1")).doesNotExist();
    }

    @Test
    void without_a_version_no_directory_of_a_tablespace_location_is_deleted() throws Exception {
        Files.delete(dataDirectory(OLD, 15).resolve("PG_VERSION"));
        Path foreign = file("slow/PG_14_1/5/1");
        link(OLD + "/pg_tblspc/1", "slow");
        link(OLD + "/pg_wal", "unmounted");

        assertThat(DeletionPlan.of(context, entry(OLD)).kept()).hasSize(2);
        delete(OLD);

        assertThat(foreign).exists();
    }

    @Test
    void saved_wal_is_an_item_and_the_summary_of_a_directory_goes_with_it() throws Exception {
        Path old = dataDirectory(OLD, 15);
        Files.writeString(
                file("state/divergent/20260101T000001.000Z/summary.txt"), "place: " + old.resolve("pg_wal") + "\n");
        file("state/divergent/20260103T000000.000Z/" + SEGMENT);
        file("state/unconfirmed/" + SEGMENT);
        assertThat(entries())
                .extracting(RetainedEntry::name)
                .containsExactly(OLD, "divergent/20260103T000000.000Z", "unconfirmed/1-" + SEGMENT);
        assertThat(entry(OLD).discarded()).isPresent();
        RetainedEntry seen = entry("unconfirmed/1-" + SEGMENT);
        Path unseen = file("state/unconfirmed/000000010000000000000002");
        assertThatThrownBy(() -> new RetainedDeletion(context, files -> {}).delete(seen, "alice"))
                .hasMessageContaining("have changed");

        for (RetainedEntry entry : entries()) {
            delete(entry.name());
        }

        assertThat(unseen.getParent()).isEmptyDirectory();
        assertThat(context.files().divergent()).isDirectoryNotContaining(Files::isDirectory);
    }

    @Test
    void the_directory_of_a_pending_restore_is_not_deleted() throws Exception {
        Path supplied = dataDirectory(OLD, 15);
        dataDirectory(OTHER, 15);
        Path record = Files.writeString(root.resolve("state/restore.pending"), "damaged");
        assertThatThrownBy(() -> delete(OLD)).hasMessageContaining("is damaged");

        Files.writeString(record, "0000000000000007 3 " + supplied + "\n");
        assertThatThrownBy(() -> delete(OLD)).hasMessageContaining("an unfinished restore uses files in it");
        delete(OTHER);

        assertThat(supplied.resolve("global/pg_control")).exists();
    }

    @Test
    void a_directory_of_unknown_size_is_reported_without_a_size() throws Exception {
        dataDirectory(OLD, 15);

        RetainedDataReport.of(context).refresh();

        assertThat(context.problems().all()).singleElement().asString().contains("is retained: " + root.resolve(OLD));
    }
}
