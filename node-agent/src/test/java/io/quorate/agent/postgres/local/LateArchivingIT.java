package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.feature.reconcile.ServerRepair;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a primary whose archive rejects all files, and which then becomes a standby. */
@Tag("backup")
class LateArchivingIT {
    private TestServers servers;
    private TestServer a;
    private Path archive;
    private List<String> left;

    @BeforeEach
    void lose_the_archive_and_the_primary() throws IOException {
        servers = TestServers.create(1);
        a = servers.node(0);
        servers.initialise(a);
        archive = a.settings().data().resolveSibling("archive");
        Files.writeString(
                a.settings().userConfig(),
                "archive_mode = on\narchive_command = 'test ! -e " + archive + "/%f && cp %p " + archive + "/%f'\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        a.done(a.server().startFenced(TestServers.OPERATION_LIMIT));
        servers.promote(a, 2);
        a.execute("CREATE TABLE t (a int)");
        a.execute("SELECT pg_switch_wal()");
        a.done(a.server().stopFast(TestServers.OPERATION_LIMIT));
        a.done(a.server().startFenced(TestServers.OPERATION_LIMIT));
        left = List.copyOf(wal().unarchived());
        assertThat(left).contains("00000002.history").hasSizeGreaterThan(1);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private WalSegments wal() {
        return new WalSegments(a.settings().data().resolve("pg_wal"));
    }

    private List<String> runUpkeep() throws IOException, InterruptedException {
        return a.upkeep().reconcile(false, TestServers.OPERATION_LIMIT);
    }

    @Test
    void what_it_had_not_archived_as_a_primary_is_archived_as_a_standby() throws Exception {
        TestServers.makeDirectory(archive);

        assertThat(runUpkeep())
                .singleElement()
                .asString()
                .contains("archived the WAL left over", "files: " + left.size());

        assertThat(left).allSatisfy(name -> assertThat(archive.resolve(name)).exists());
        assertThat(wal().unarchived()).isEmpty();
        assertThat(runUpkeep()).isEmpty();
    }

    @Tag("slow")
    @Test
    void a_file_that_the_archive_has_already_is_no_problem_and_holds_up_no_other() throws Exception {
        TestServers.makeDirectory(archive);
        String duplicate = left.get(1);
        DurableFiles.ownedBy(FileOwner.of(archive)).copy(a.dataFile("pg_wal/" + duplicate), archive.resolve(duplicate));

        assertThat(runUpkeep()).singleElement().asString().contains("files: " + left.size());

        assertThat(left).allSatisfy(name -> assertThat(archive.resolve(name)).exists());
        assertThat(a.server().problems()).noneMatch(problem -> problem.contains("archive"));
    }

    @Tag("slow")
    @Test
    void a_failure_to_archive_is_reported() throws Exception {
        // A mark beyond the files does not prove that the archive has them, because it can also skip a gap.
        a.upkeep().archive().recordPrimaryMark(new WalPosition(new Timeline(2), Lsn.parse("0/9000000")));

        assertThat(runUpkeep()).isEmpty();

        assertThat(a.server().problems())
                .anySatisfy(problem -> assertThat(problem)
                        .contains("could not archive", "the first is 00000002.history", "exited with code 1"));
        assertThat(wal().unarchived()).containsExactlyElementsOf(left);
    }

    @Test
    @Tag("slow")
    void a_command_that_needs_more_than_a_minute_is_not_killed_and_does_not_hold_up_the_repairs() throws Exception {
        TestServers.makeDirectory(archive);
        a.execute(
                "ALTER SYSTEM SET archive_command = 'case %f in *.history) sleep 65;; esac; cp %p " + archive + "/%f'");
        a.execute("SELECT pg_reload_conf()");
        servers.await(() -> a.query("SHOW archive_command").get(0).contains("sleep"), () -> "the command is in effect");
        ServerRepair upkeep = a.upkeep();

        assertThat(upkeep.reconcile(false, TestServers.OPERATION_LIMIT)).isEmpty();
        assertThat(a.server().problems()).noneMatch(problem -> problem.contains("could not archive"));

        assertThat(upkeep.reconcile(false, TestServers.OPERATION_LIMIT)).isNotEmpty();
        assertThat(wal().unarchived()).isEmpty();
    }
}
