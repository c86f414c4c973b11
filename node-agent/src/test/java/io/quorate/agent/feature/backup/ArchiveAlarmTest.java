package io.quorate.agent.feature.backup;

import static io.quorate.agent.feature.backup.ArchiverStallDetectorTest.archive;
import static io.quorate.agent.feature.backup.ArchiverStallDetectorTest.queue;
import static io.quorate.agent.feature.backup.ArchiverStallDetectorTest.segment;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.ServerContexts;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** In these tests, node A is the primary on timeline 2. */
class ArchiveAlarmTest {
    private static final String HISTORY = "00000002.history";
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    private ServerContext context;
    private Path wal;
    private ArchiveAlarm alarm;

    @BeforeEach
    void create(@TempDir Path root) throws IOException {
        context = ServerContexts.below(root);
        wal = context.files().wal();
        alarm = new ArchiveAlarm(context);
    }

    private static BackupAssignment view(NodeId self, NodeId peer, boolean isPeerStuck, int silentSeconds) {
        Set<BackupAlarm> alarms = isPeerStuck ? Set.of(BackupAlarm.ARCHIVE_STUCK) : Set.of();
        BackupReport report = new BackupReport(
                true, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), List.of(), alarms);
        Remarks remarks = new Remarks(
                Optional.empty(),
                alarms.stream().map(each -> each.remark("detail")).toList(),
                List.of(),
                false,
                report);
        SeenStatus seen = new SeenStatus(
                StatusBuilder.primary(peer.name()).remarks(remarks).build(), Duration.ofSeconds(silentSeconds));
        return new BackupAssignment(self, ClusterStates.healthy(), Map.of(peer, seen));
    }

    @Test
    void a_new_primary_continues_the_alarm_until_it_has_archived_a_file() throws IOException {
        assertThat(alarm.update(view(NODE_A, NODE_B, true, 0), 0)).isPresent();
        queue(wal, HISTORY);
        assertThat(alarm.update(view(NODE_A, NODE_B, false, 0), 1)).isPresent();
        assertThat(alarm.update(view(NODE_A, NODE_B, false, 0), 5 * MINUTE)).isPresent();
        archive(wal, HISTORY);
        queue(wal, segment(1));
        assertThat(alarm.update(view(NODE_A, NODE_B, true, 0), 6 * MINUTE)).isEmpty();
        assertThat(alarm.isOn()).isFalse();
    }

    @Test
    void a_new_primary_ignores_the_alarm_of_a_node_that_has_long_been_down() throws IOException {
        queue(wal, HISTORY);
        assertThat(alarm.update(view(NODE_A, NODE_B, true, 3600), 0)).isEmpty();
    }

    @Test
    void a_standby_repeats_the_alarm_and_shows_the_problem_only_if_the_primary_does_not() throws IOException {
        assertThat(alarm.update(view(NODE_B, NODE_A, true, 0), 0)).isEmpty();
        assertThat(alarm.isOn()).isTrue();
        assertThat(alarm.update(view(NODE_B, NODE_A, true, 10), 1)).isPresent();
        assertThat(alarm.update(new BackupAssignment(NODE_B, ClusterStates.expired(), Map.of()), 2))
                .isPresent();
        assertThat(alarm.update(view(NODE_B, NODE_A, false, 0), 3)).isEmpty();
        assertThat(alarm.isOn()).isFalse();
    }

    @Test
    void the_next_agent_continues_the_alarm_unless_the_file_has_been_archived() throws IOException {
        BackupAssignment primary = view(NODE_A, NODE_B, false, 0);
        queue(wal, segment(1));
        assertThat(alarm.update(primary, 0)).isEmpty();
        assertThat(new ArchiveAlarm(context).load(0)).isEmpty();
        assertThat(alarm.update(primary, MINUTE)).isPresent();

        ArchiveAlarm next = new ArchiveAlarm(context);
        assertThat(next.load(0)).isPresent();
        assertThat(next.update(primary, 1)).isPresent();
        archive(wal, segment(1));
        assertThat(new ArchiveAlarm(context).load(0)).isEmpty();
    }
}
