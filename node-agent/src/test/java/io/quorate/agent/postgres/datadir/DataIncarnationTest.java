package io.quorate.agent.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileFault;
import io.quorate.agent.os.FileOwner;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataIncarnationTest {
    @TempDir
    private Path directory;

    private ServerFiles files;
    private Problems problems = new Problems();
    private DataIncarnation incarnation;

    @BeforeEach
    void create() throws IOException {
        files = new ServerFiles(directory.resolve("data"), directory.resolve("state"));
        makeData(files.data(), 7);
        incarnation = ofRestartedAgent();
    }

    @Test
    void a_new_directory_gets_an_id_of_16_hex_digits_that_survives_an_agent_restart() {
        String id = incarnation.read().orElseThrow();

        assertThat(id).matches("[0-9a-f]{16}");
        assertThat(incarnation.read()).contains(id);
        assertThat(ofRestartedAgent().read()).contains(id);
    }

    @Test
    void damage_begins_an_incarnation_whose_mark_lasts_until_it_is_accepted() throws IOException, InterruptedException {
        String before = incarnation.read().orElseThrow();
        incarnation.renewAsDamaged();
        DataIncarnation restarted = ofRestartedAgent();
        String damaged = restarted.read().orElseThrow();
        assertThat(damaged).isNotEqualTo(before);
        assertThat(restarted.damagedId()).contains(damaged);

        restarted.acceptDamage();
        DataIncarnation accepted = ofRestartedAgent();
        assertThat(accepted.read()).contains(damaged);
        assertThat(accepted.damagedId()).isEmpty();
    }

    @Test
    void the_flushed_position_survives_an_agent_restart_and_a_damaged_file_is_ignored() throws IOException {
        Incarnation id = new Incarnation(incarnation.read().orElseThrow());
        WalPosition discardedFrom = ClusterStates.position("1/3000100");
        incarnation.flushedWal().close();
        incarnation.flushedWal().record(new FlushedWal(id, -7, ClusterStates.position("1/3002000"), true));
        incarnation.flushedWal().limitTo(discardedFrom);
        assertThat(storedPosition()).contains(new FlushedWal(id, -7, discardedFrom, true));

        byte[] intact = Files.readAllBytes(files.flushedWal());
        FileFault.FLIPPED_BIT.applyTo(files.flushedWal());
        assertThat(storedPosition()).contains(new FlushedWal(id, -7, discardedFrom, true));

        // A new file has no checksum and no copy.
        Files.delete(files.flushedWal());
        for (int i = 0; i < intact.length; i++) {
            Files.write(files.flushedWal(), Arrays.copyOf(intact, i));
            assertThat(storedPosition()).isEmpty();
            byte[] damaged = intact.clone();
            damaged[i] = -1;
            Files.write(files.flushedWal(), damaged);
            assertThat(storedPosition()).isEmpty();
        }
    }

    @Test
    void the_acknowledged_position_is_stored_with_the_flush_position() throws IOException {
        WalPosition end = ClusterStates.position("1/3002000");
        FlushedWal flushed = new FlushedWal(new Incarnation(incarnation.read().orElseThrow()), -7, end, true)
                .withAcknowledged(
                        new AcknowledgedWal(ClusterStates.position(1, "0/3000100"), ClusterStates.EPOCH, -5, 3));
        incarnation.flushedWal().close();
        incarnation.flushedWal().record(flushed);
        incarnation.flushedWal().limitTo(end);

        assertThat(storedPosition()).contains(flushed);
    }

    private Optional<FlushedWal> storedPosition() {
        try (FlushedWalFile file = ofRestartedAgent().flushedWal()) {
            file.load();
            return file.latest();
        }
    }

    @Test
    void the_id_changes_when_its_record_is_lost_or_corrupt() throws IOException {
        String first = incarnation.read().orElseThrow();

        Files.delete(files.incarnation());
        String second = incarnation.read().orElseThrow();
        FileFault.FLIPPED_BIT.applyTo(files.incarnation());
        assertThat(ofRestartedAgent().read()).as("from the copy").contains(second);
        Files.delete(files.incarnation());
        Files.write(files.incarnation(), new byte[] {0, -1});
        String third = ofRestartedAgent().read().orElseThrow();

        assertThat(second).isNotEqualTo(first);
        assertThat(third).isNotIn(first, second);
        assertThat(ofRestartedAgent().read()).contains(third);
    }

    @Test
    void a_copy_that_replaces_the_directory_is_a_new_incarnation() throws IOException {
        String first = incarnation.read().orElseThrow();
        Path moved = directory.resolve("aside");
        Files.move(files.data(), moved);
        assertThat(incarnation.read()).isEmpty();

        makeData(files.data(), 7);
        Files.copy(
                moved.resolve("PG_VERSION"),
                files.data().resolve("PG_VERSION"),
                StandardCopyOption.REPLACE_EXISTING,
                StandardCopyOption.COPY_ATTRIBUTES);
        String ofCopy = incarnation.read().orElseThrow();

        assertThat(ofCopy).isNotEqualTo(first);
        assertThat(ofRestartedAgent().read()).contains(ofCopy);
    }

    @Test
    void a_directory_that_is_moved_away_and_back_keeps_its_id_unless_another_was_there_meanwhile() throws IOException {
        String first = incarnation.read().orElseThrow();
        Path moved = directory.resolve("aside");

        Files.move(files.data(), moved);
        Files.move(moved, files.data());
        assertThat(incarnation.read()).contains(first);

        Files.move(files.data(), moved);
        makeData(files.data(), 7);
        String between = incarnation.read().orElseThrow();
        Files.move(files.data(), directory.resolve("other"));
        Files.move(moved, files.data());

        assertThat(incarnation.read().orElseThrow()).isNotIn(first, between);
    }

    @Test
    void a_delta_restore_begins_a_new_incarnation() throws IOException {
        String first = incarnation.read().orElseThrow();
        Path control = files.control();
        Path restored = control.resolveSibling("pg_control.tmp");

        Files.copy(control, restored);
        Files.move(restored, control, StandardCopyOption.REPLACE_EXISTING);

        assertThat(incarnation.read().orElseThrow()).isNotEqualTo(first);
    }

    @Test
    void the_same_file_with_another_system_identifier_is_a_new_incarnation() throws IOException {
        String first = incarnation.read().orElseThrow();

        writeControl(files.data(), 8);

        assertThat(incarnation.read().orElseThrow()).isNotEqualTo(first);
    }

    @Test
    void a_permission_change_keeps_the_id_if_file_birth_times_are_available() throws IOException {
        String first = incarnation.read().orElseThrow();
        boolean isBirthKnown = !Files.readString(files.incarnation()).contains("born=?");

        Files.setPosixFilePermissions(files.data().resolve("PG_VERSION"), PosixFilePermissions.fromString("rw-r-----"));
        Files.setPosixFilePermissions(files.data().resolve("PG_VERSION"), PosixFilePermissions.fromString("rw-------"));

        assertThat(ofRestartedAgent().read().orElseThrow().equals(first)).isEqualTo(isBirthKnown);
    }

    /** The operator may have put such a directory there. */
    @Test
    void a_directory_without_the_fence_gets_no_new_incarnation_but_keeps_its_existing_one() throws IOException {
        new StandingFence(files.data()).removePermanently();
        assertThat(incarnation.read()).isEmpty();
        assertThat(incarnation.isOfThisDirectory()).isFalse();

        new StandingFence(files.data()).restore();
        String id = incarnation.read().orElseThrow();
        new StandingFence(files.data()).removePermanently();

        assertThat(ofRestartedAgent().read()).contains(id);
        assertThat(ofRestartedAgent().isOfThisDirectory()).isTrue();
        Files.delete(files.incarnation());
        Files.writeString(files.incarnation(), "\0\0\0\0");
        assertThat(incarnation.isOfThisDirectory())
                .as("the record is corrupt, not removed")
                .isTrue();
        incarnation.remove();
        assertThat(incarnation.isOfThisDirectory()).isFalse();
    }

    @Test
    void the_ownership_of_a_directory_is_unknown_while_its_files_cannot_be_read() throws IOException {
        assertThat(incarnation.read()).isPresent();
        Files.write(files.control(), new byte[3]);

        assertThatThrownBy(incarnation::isOfThisDirectory).isInstanceOf(IOException.class);
    }

    @Test
    void a_renewed_id_is_durable_at_once_and_reported_when_the_directory_is_complete_again()
            throws IOException, InterruptedException {
        String first = incarnation.read().orElseThrow();
        UnfinishedRejoin rejoin = new UnfinishedRejoin(files, writer(), UnfinishedRejoin.Hook.NONE);

        rejoin.begin("clone");
        assertThat(incarnation.read()).isEmpty();
        String renewed = incarnation.renew();
        assertThat(incarnation.read()).isEmpty();
        rejoin.end();

        assertThat(renewed).isNotEqualTo(first);
        assertThat(incarnation.read()).contains(renewed);
        assertThat(ofRestartedAgent().read()).contains(renewed);
    }

    @Test
    void without_a_data_directory_there_is_no_id() throws IOException {
        Files.delete(files.data().resolve("PG_VERSION"));

        assertThat(incarnation.read()).isEmpty();
        assertThat(files.incarnation()).doesNotExist();
    }

    @Test
    void an_id_that_cannot_be_written_is_not_reported_and_the_problem_clears_with_its_cause() throws IOException {
        Files.writeString(files.state(), "no directory");

        assertThat(incarnation.read()).isEqualTo(Optional.empty());
        assertThat(problems.all()).singleElement().asString().contains("could not determine the incarnation");

        Files.delete(files.state());
        assertThat(incarnation.read()).isPresent();
        assertThat(problems.all()).isEmpty();
    }

    @Test
    void the_data_stays_unfinished_if_the_marker_is_lost() throws Exception {
        String id = incarnation.read().orElseThrow();
        rejoinOfRestartedAgent().begin("rewind", Optional.of("copying"));

        Files.delete(files.unfinished());

        UnfinishedRejoin restarted = rejoinOfRestartedAgent();
        assertThat(restarted.isUnderWay()).isTrue();
        assertThat(restarted.operation()).contains("rewind");
        assertThat(restarted.resumeState()).isEmpty();
        assertThat(ofRestartedAgent().read()).isEmpty();
        restarted.end();
        assertThat(ofRestartedAgent().read()).contains(id);
    }

    @Test
    void an_operation_that_an_earlier_version_has_finished_stays_finished() throws Exception {
        assertThat(incarnation.read()).isPresent();
        // A restore assigns the same incarnation in every attempt.
        for (int attempt = 0; attempt < 2; attempt++) {
            rejoinOfRestartedAgent().begin("restore");
            incarnation.assign("0123456789abcdef");
        }

        Files.delete(files.unfinished());

        assertThat(rejoinOfRestartedAgent().isUnderWay()).isFalse();
        incarnation.remove();
        assertThat(rejoinOfRestartedAgent().isUnderWay()).isFalse();
    }

    private UnfinishedRejoin rejoinOfRestartedAgent() {
        return new UnfinishedRejoin(files, DurableFiles.ofAgent(), UnfinishedRejoin.Hook.NONE);
    }

    private DataIncarnation ofRestartedAgent() {
        problems = new Problems();
        return new DataIncarnation(
                files, writer(), new UnfinishedRejoin(files, writer(), UnfinishedRejoin.Hook.NONE), problems);
    }

    private DurableFiles writer() {
        return DurableFiles.ownedBy(FileOwner.of(directory));
    }

    private static void makeData(Path data, long systemIdentifier) throws IOException {
        Files.createDirectories(data.resolve("global"));
        Files.writeString(data.resolve("PG_VERSION"), "15\n");
        writeControl(data, systemIdentifier);
        new StandingFence(data).restore();
    }

    private static void writeControl(Path data, long systemIdentifier) throws IOException {
        byte[] bytes = ByteBuffer.allocate(512)
                .order(ByteOrder.nativeOrder())
                .putLong(systemIdentifier)
                .array();
        Files.write(data.resolve("global").resolve("pg_control"), bytes);
    }
}
