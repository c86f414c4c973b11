package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.common.CloneOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the delta restore over a node's own data. */
@Tag("rejoin")
@Tag("slow")
class InPlaceRebuildIT extends RebuildFixture {
    private int starts;

    InPlaceRebuildIT() throws IOException {}

    @Test
    void the_divergent_wal_of_crashed_and_damaged_data_is_saved_first() throws Exception {
        backedUp.backUp("full");
        node.done(reinit(FROM_BACKUP));
        assertCatchesUp();
        Optional<String> before = node.incarnation();
        node.done(node.server().stopReceiver(primary.epoch(), LIMIT));
        servers.promote(node, 3);
        node.execute("INSERT INTO t VALUES (-5)");
        String segment =
                node.query("SELECT pg_walfile_name(pg_current_wal_lsn())").get(0);
        node.runManually(
                "pg_ctl", "stop", "-m", "immediate", "-D", files().data().toString());
        Files.delete(files().control());
        byte[] wal = Files.readAllBytes(files().wal().resolve(segment));

        node.done(reinit(IN_PLACE));

        assertThat(RetainedRejoinData.of(node.server().context()).copies())
                .singleElement()
                .satisfies(copy -> assertThat(
                                Arrays.mismatch(Files.readAllBytes(copy.path().resolve(segment)), wal))
                        .isEqualTo(-1));
        assertThat(node.incarnation()).isPresent().isNotEqualTo(before);
        assertThat(retained()).isEmpty();
        node.done(node.server().startFenced(LIMIT));
        assertThat(node.query("SELECT min(id) FROM t")).containsExactly("1");
    }

    @Test
    void a_start_by_hand_after_any_interruption_fails_or_is_read_only() throws Exception {
        backedUp.backUp("full");
        servers.makeStandby(node, primary);
        for (Boundary boundary : List.of(
                Boundary.BEFORE_MARKER, Boundary.MOVED_ASIDE, Boundary.FENCE_RESTORED, Boundary.MOVED_INTO_PLACE)) {
            Optional<String> before = node.incarnation();
            node.restartAgent(reached -> {
                if (reached == boundary) {
                    throw new IllegalStateException("crash");
                }
            });
            assertThatThrownBy(() -> reinit(IN_PLACE)).hasMessage("crash");
            boolean isRenamed = Files.exists(files().rebuilding());
            assertThat(startsReadOnly(files().data())).isEqualTo(!isRenamed);
            assertThat(startsReadOnly(files().rebuilding())).isEqualTo(isRenamed);
            if (isRenamed) {
                node.done(cloneAutomatically());
            }
            assertCatchesUp();
            assertThat(node.incarnation().equals(before)).isEqualTo(boundary == Boundary.BEFORE_MARKER);
        }
        assertThat(retained()).isEmpty();
        assertThat(RetainedRejoinData.of(node.server().context()).copies()).isEmpty();

        node.restartAgent(UnfinishedRejoin.Hook.NONE);
        corruptBackup();
        assertThat(node.failed(reinit(IN_PLACE))).contains("pgbackrest restore");
        assertThat(startsReadOnly(files().rebuilding())).isFalse();
        assertThat(node.failed(cloneAutomatically())).contains("pgbackrest restore");
        node.done(reinit(CloneOptions.DEFAULT));
        assertThat(retained()).hasSize(1);
        assertThat(files().rebuilding()).doesNotExist();
        assertCatchesUp();
    }

    /** Returns whether a start without the agent's configuration succeeds, and fails if the server is writable. */
    private boolean startsReadOnly(Path data) throws IOException {
        Path sockets = backedUp.directory("by-hand-" + ++starts);
        Path log = sockets.resolve("log");

        ProgramRun start = node.runManually(
                "pg_ctl",
                "start",
                "-D",
                data.toString(),
                "-l",
                log.toString(),
                "-o",
                "-c listen_addresses= -c max_wal_senders=50 -k " + sockets);
        if (start.isSuccess()) {
            node.runManually("pg_ctl", "stop", "-D", data.toString());
            assertThat(log)
                    .content()
                    .containsPattern("accept read.only connections")
                    .doesNotContain("ready to accept connections");
        }
        return start.isSuccess();
    }

    @Test
    void tablespaces_and_a_linked_wal_directory_are_reused() throws Exception {
        backedUp.backUp("full");
        primary.execute("CREATE TABLESPACE s LOCATION '" + backedUp.directory("table space") + "'");
        primary.execute("ALTER TABLE t SET TABLESPACE s");
        assertThat(node.failed(reinit(FROM_BACKUP))).contains("a tablespace was created after");
        backedUp.backUp("incr");
        assertThat(node.failed(reinit(IN_PLACE))).contains("this node has no data");
        node.done(reinit(FROM_BACKUP));
        Files.createSymbolicLink(
                files().wal(),
                Files.move(files().wal(), backedUp.directory("volume").resolve("wal")));
        node.done(reinit(FROM_BACKUP));
        List<Path> linked = LinkedDirectories.of(files().data());
        List<Path> ofRetained = LinkedDirectories.of(retained().get(0));
        assertThat(linked).hasSize(2).doesNotContainAnyElementsOf(ofRetained);
        assertCatchesUp();

        Path foreign = Files.createDirectory(files().wal().resolve("other"));
        assertThat(node.failed(reinit(IN_PLACE))).contains("pgBackRest would remove " + foreign);
        Files.delete(foreign);
        node.done(reinit(IN_PLACE));

        assertThat(LinkedDirectories.of(files().data())).isEqualTo(linked);
        assertThat(ofRetained).hasSize(2).allSatisfy(path -> assertThat(path).isNotEmptyDirectory());
        assertCatchesUp();
    }
}
