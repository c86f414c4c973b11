package io.quorate.agent.detach;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.FinishClusterRelease;
import io.quorate.consensus.command.ClusterCommand.ReleaseCluster;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReleaseWatchTest {
    private static final ReleaseCluster RELEASE =
            new ReleaseCluster(ClusterStates.NODE_A, ClusterStates.EPOCH, "ops@laptop");
    private static final FinishClusterRelease FINISH =
            new FinishClusterRelease(ClusterStates.NODE_A, ClusterStates.EPOCH, Optional.empty());

    @TempDir
    Path state;

    private ClusterState applied = ClusterStates.quorum(ClusterStates.healthy());
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger leaves = new AtomicInteger();

    private ReleaseWatch watch(NodeId self) {
        return new ReleaseWatch(
                self, () -> new AppliedState(1, applied), new ReleaseFile(state), leaves::incrementAndGet, nanos::get);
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
    void the_agent_stays_while_the_cluster_can_still_go_on() throws IOException {
        apply(new UseFormat(ClusterState.FORMAT_VERSION), RELEASE);
        try (ReleaseWatch watch = watch(ClusterStates.NODE_A)) {
            watch.look();
            pass(Duration.ofHours(1));
            watch.look();
        }

        assertThat(leaves).hasValue(0);
        assertThat(new ReleaseFile(state).isThere()).isFalse();
    }

    @Test
    void the_end_is_written_down_at_once_and_the_agent_leaves_when_the_others_have_heard_of_it() throws IOException {
        apply(new UseFormat(ClusterState.FORMAT_VERSION), RELEASE, FINISH);
        try (ReleaseWatch watch = watch(ClusterStates.NODE_B)) {
            watch.look();
            assertThat(new ReleaseFile(state).read())
                    .contains(new ReleaseFile.Note(ClusterStates.NODE_A, "ops@laptop", false, false));
            assertThat(leaves).hasValue(0);

            pass(Duration.ofSeconds(16));
            watch.look();
        }

        assertThat(leaves).hasValue(1);
    }

    @Test
    void the_node_whose_data_are_given_back_leaves_first() throws IOException {
        apply(new UseFormat(ClusterState.FORMAT_VERSION), RELEASE, FINISH);
        try (ReleaseWatch watch = watch(ClusterStates.NODE_A)) {
            watch.look();
            pass(Duration.ofSeconds(4));
            watch.look();
        }

        assertThat(leaves).hasValue(1);
        assertThat(new ReleaseFile(state).read().orElseThrow().isHere()).isTrue();
    }

    @Test
    void the_end_is_written_down_also_when_the_agent_is_stopped_before_it_has_looked() throws IOException {
        apply(new UseFormat(ClusterState.FORMAT_VERSION), RELEASE, FINISH);

        watch(ClusterStates.NODE_A).close();

        assertThat(new ReleaseFile(state).read().orElseThrow().isDone()).isFalse();
        assertThat(leaves).hasValue(0);
    }

    @Test
    void a_damaged_file_is_not_taken_for_none() throws IOException {
        Files.writeString(state.resolve("released"), "node-a\n");

        assertThatThrownBy(() -> new ReleaseFile(state).read())
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("released", "[node-a]");
    }
}
