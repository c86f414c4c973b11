package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoredLogCheckTest {
    private static final int LAST = 199;
    private static final int MARKED = 100;

    private final RatisSettings settings;
    private final Path group;
    private final Path segment;
    private final byte[] intact;

    StoredLogCheckTest(@TempDir Path folder) throws Exception {
        settings = RatisSettings.of("demo", ClusterStates.NODE_A, 1, folder.resolve("raft"), "127.0.0.1", 1, List.of());
        settings.raftDirectory().initialize();
        group = settings.raftDirectory().groupDirectory();
        segment = group.resolve("current/log_inprogress_0");
        Files.writeString(group.resolve("current/raft-meta"), "term=2\nvotedFor=\n");
        try (var out = new SegmentedRaftLogOutputStream(
                segment.toFile(), false, 1 << 20, 0, ByteBuffer.allocateDirect(1 << 16))) {
            for (int index = 0; index <= LAST; index++) {
                out.write(LogEntryProto.newBuilder()
                        .setTerm(2)
                        .setIndex(index)
                        .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(index))
                        .build());
            }
        }
        intact = Files.readAllBytes(segment);
        mark(1, 2, MARKED);
    }

    @Test
    void a_torn_entry_beyond_the_marker_is_removed() throws Exception {
        for (int lost = 1; lost < 12; lost++) {
            mark(1, 2, MARKED);
            tear(lost);
            assertThat(StoredLogCheck.prepare(settings).index()).isEqualTo(LAST - 1);
            assertThat(Files.size(segment)).isLessThan(intact.length - lost);
        }
    }

    @Test
    void a_write_whose_sectors_reached_the_disk_out_of_order_is_torn() throws Exception {
        int lastSector = intact.length / 512 * 512;
        Arrays.fill(intact, lastSector - 512, lastSector, (byte) 0);
        tear(0);

        assertThat(StoredLogCheck.prepare(settings).index()).isBetween((long) MARKED, LAST - 30L);
    }

    @Test
    void an_entry_that_looks_torn_is_damage_unless_it_is_beyond_an_intact_marker() throws Exception {
        tear(5);
        mark(1, 2, LAST);
        assertDamaged("has acknowledged entry " + LAST);
        Files.write(settings.marker(), new byte[68]);
        assertDamaged("is invalid");
        mark(2, 2, MARKED);
        assertDamaged("is invalid");
    }

    @Test
    void no_flipped_bit_loses_a_marked_entry_unnoticed() throws Exception {
        mark(1, 2, LAST);
        Random random = new Random(1);
        for (int round = 0; round < 300; round++) {
            byte[] content = intact.clone();
            content[round < 30 ? round : random.nextInt(content.length)] ^= (byte) (1 << random.nextInt(8));
            Files.write(segment, content);
            assertDamaged("is damaged");
        }
    }

    @Test
    void an_entry_that_an_older_agent_has_replaced_is_not_lost() throws Exception {
        mark(1, 1, LAST + 5);

        assertThat(StoredLogCheck.prepare(settings).entry()).isEqualTo(TermIndex.valueOf(2, LAST));
    }

    @Test
    void a_term_below_that_of_the_log_is_damage() throws Exception {
        Files.writeString(group.resolve("current/raft-meta"), "term=0\nvotedFor=\n");

        assertDamaged("raft-meta");
    }

    @ParameterizedTest
    @CsvSource({"199, true", "200, false"})
    void segments_are_removed_only_if_they_end_before_the_snapshot(int snapshot, boolean stays) throws Exception {
        SnapshotFile.write(
                group.resolve("sm/snapshot.2_" + snapshot),
                new AppliedState(snapshot, ClusterStates.healthy()),
                ClusterState.FORMAT_VERSION);
        LogMarker.read(settings.marker()).orElseThrow().withVoters(snapshot, 0).write(settings.marker());

        assertThat(StoredLogCheck.prepare(settings).index()).isEqualTo(snapshot);
        assertThat(Files.exists(segment)).isEqualTo(stays);
    }

    @Test
    void a_file_that_cannot_be_read_is_not_proven_to_be_damaged() throws Exception {
        Files.delete(segment);
        Files.createDirectory(segment);

        assertThatThrownBy(() -> StoredLogCheck.prepare(settings))
                .isInstanceOfSatisfying(
                        LogStartException.class,
                        e -> assertThat(e.needsRepair()).isFalse());
    }

    private void tear(int lostBytes) throws IOException {
        Files.write(segment, Arrays.copyOf(Arrays.copyOf(intact, intact.length - lostBytes), 8192));
    }

    private void mark(int incarnation, long term, long index) throws IOException {
        LogMarker.of(LogMarker.Identity.of(settings.raftDirectory(), settings.self(), incarnation), LogCondition.INTACT)
                .at(TermIndex.valueOf(term, index))
                .write(settings.marker());
    }

    private void assertDamaged(String message) throws IOException {
        byte[] before = Files.readAllBytes(segment);
        assertThatThrownBy(() -> StoredLogCheck.prepare(settings))
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        LogStartException.class,
                        e -> assertThat(e.needsRepair()).isTrue());
        assertThat(segment).hasBinaryContent(before);
    }
}
