package io.quorate.agent.feature.detach;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.command.ClusterCommand.FinishClusterRelease;
import io.quorate.consensus.command.ClusterCommand.ReleaseCluster;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DetachWatchTest {
    private static final ReleaseCluster RELEASE =
            new ReleaseCluster(ClusterStates.NODE_A, ClusterStates.EPOCH, "ops@laptop");
    private static final FinishClusterRelease FINISH =
            new FinishClusterRelease(ClusterStates.NODE_A, ClusterStates.EPOCH, Optional.empty());

    @TempDir
    Path state;

    private ClusterState applied = ClusterStates.quorum(ClusterStates.healthy());
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger exits = new AtomicInteger();

    private DetachWatch watch(NodeId self) {
        return new DetachWatch(
                self, () -> new AppliedState(1, applied), new DetachFile(state), exits::incrementAndGet, nanos::get);
    }

    private void apply(ClusterCommand... commands) {
        for (ClusterCommand command : commands) {
            applied = ClusterStateMachine.apply(applied, command).state();
        }
    }

    private void pass(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    @Test
    void the_adopted_settings_outlast_their_version_in_the_raft_log() throws IOException {
        PostgresSettings adopted = new PostgresSettings(Map.of("work_mem", "9MB"), List.of(), List.of());
        Path directory = Files.createDirectory(state.resolve("postgres"));
        try (DetachWatch watch = watch(ClusterStates.NODE_A)) {
            apply(
                    new UseFormat(ClusterState.FORMAT_VERSION),
                    new ChangeSettings(new SettingsVersion(1, adopted, "adoption of node-a", 1)));
            watch.poll();
            applied = applied.change()
                    .settingsVersions(List.of(new SettingsVersion(2, PostgresSettings.NONE, "adoption of node-a", 2)))
                    .build();
            watch.poll();
        }

        assertThat(new AdoptionSettings(directory).read()).contains(adopted);
    }

    @Test
    void the_agent_keeps_running_while_the_detach_can_be_cancelled() throws IOException {
        apply(new UseFormat(ClusterState.FORMAT_VERSION), RELEASE);
        try (DetachWatch watch = watch(ClusterStates.NODE_A)) {
            watch.poll();
            pass(Duration.ofHours(1));
            watch.poll();
        }

        assertThat(exits).hasValue(0);
        assertThat(new DetachFile(state).exists()).isFalse();
    }

    @Test
    void the_detach_is_recorded_immediately_and_the_agent_exits_after_a_delay() throws IOException {
        apply(new UseFormat(ClusterState.FORMAT_VERSION), RELEASE, FINISH);
        try (DetachWatch watch = watch(ClusterStates.NODE_B)) {
            watch.poll();
            assertThat(new DetachFile(state).read())
                    .contains(new DetachFile.Note(ClusterStates.NODE_A, "ops@laptop", false, false));
            assertThat(exits).hasValue(0);

            pass(Duration.ofSeconds(16));
            watch.poll();
        }

        assertThat(exits).hasValue(1);
    }

    @Test
    void the_node_whose_data_is_detached_exits_first() throws IOException {
        apply(new UseFormat(ClusterState.FORMAT_VERSION), RELEASE, FINISH);
        try (DetachWatch watch = watch(ClusterStates.NODE_A)) {
            watch.poll();
            pass(Duration.ofSeconds(4));
            watch.poll();
        }

        assertThat(exits).hasValue(1);
        assertThat(new DetachFile(state).read().orElseThrow().isHere()).isTrue();
    }

    @Test
    void the_detach_is_recorded_even_if_the_agent_stops_before_its_first_check() throws IOException {
        apply(new UseFormat(ClusterState.FORMAT_VERSION), RELEASE, FINISH);

        watch(ClusterStates.NODE_A).close();

        assertThat(new DetachFile(state).read().orElseThrow().isDone()).isFalse();
        assertThat(exits).hasValue(0);
    }

    @Test
    void a_damaged_file_is_not_treated_as_missing() throws IOException {
        Files.writeString(state.resolve("released"), "node-a\n");

        assertThatThrownBy(() -> new DetachFile(state).read())
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("released", "[node-a]");
    }
}
