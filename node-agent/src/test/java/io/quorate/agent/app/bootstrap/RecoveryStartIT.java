package io.quorate.agent.app.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.agent.app.node.StateCheck;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrders;
import io.quorate.agent.feature.quorumrecovery.RecoveryRefusal;
import io.quorate.agent.os.FileFault;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.ports.FreePorts;
import io.quorate.consensus.ratis.LogCondition;
import io.quorate.consensus.ratis.RaftDirectory;
import io.quorate.consensus.ratis.RaftVoter;
import io.quorate.consensus.ratis.RatisClusterLog;
import io.quorate.consensus.ratis.RatisSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the move from a real Raft log to the group of a quorum recovery, and the behaviour of a node that was left
 * behind.
 */
@Tag("membership")
class RecoveryStartIT {
    private static final NodeId A = new NodeId("node-a");
    private static final NodeId B = new NodeId("node-b");
    private static final NodeId C = new NodeId("node-c");
    private static final NodeId D = new NodeId("node-d");
    private static final Epoch FIRST = new Epoch(1);
    private static final Duration DEADLINE = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The files of three nodes whose cluster has had a primary. Each test gets a copy. */
    @TempDir
    static Path template;

    private static AppliedState last = new AppliedState(0, ClusterState.EMPTY);

    @TempDir
    Path root;

    private ThreeNodes nodes = new ThreeNodes(Path.of("/"));

    @BeforeAll
    static void makeAClusterThatHasHadAPrimary() throws Exception {
        ThreeNodes first = new ThreeNodes(template);
        first.bootstrapAll();
        first.close();
        AgentConfig config = first.config("node-a");
        try (RatisClusterLog log = open(config, "")) {
            apply(
                    log,
                    new ClusterCommand.FoundCluster(
                            "demo",
                            List.of(
                                    ClusterStates.data(A),
                                    ClusterStates.data(B),
                                    ClusterStates.data(C),
                                    ClusterStates.data(D)),
                            ClusterSettings.DEFAULT));
            apply(log, new ClusterCommand.GrantLease(A, FIRST, new Evidence.FirstPrimary(), "first"));
            apply(log, new ClusterCommand.RenewLease(A, FIRST, Optional.empty(), Optional.empty()));
            apply(log, new ClusterCommand.RecordSystemIdentifier(A, FIRST, 7));
            apply(log, new ClusterCommand.ReserveTimeline(A, FIRST, new Timeline(2)));
            apply(
                    log,
                    new ClusterCommand.ReportPromoted(
                            A, FIRST, new Timeline(2), new Timeline(1), Lsn.parse("0/2000000")));
            last = log.applied();
            assertThat(new RecoveryOrders(config).isAgentRunning()).isTrue();
        }
    }

    @BeforeEach
    void copyFiles() throws IOException {
        try (Stream<Path> files = Files.walk(template)) {
            for (Path file : files.filter(each -> !each.equals(template)).toList()) {
                Files.copy(file, root.resolve(template.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
        nodes = new ThreeNodes(root);
    }

    @AfterEach
    void stop() throws InterruptedException {
        nodes.close();
    }

    @Test
    void a_survivor_moves_to_the_new_group_with_the_state_from_its_log() throws Exception {
        RecoveryOrders work = work();
        assertThat(work.isAgentRunning()).isFalse();
        assertThat(work.log().applied()).isEqualTo(last);
        RecoveryOrder order = work.create(Set.of(B, C), "ops");
        assertThat(order.command().logIndex()).isGreaterThanOrEqualTo(last.index());
        work.accept(order);
        work.accept(order);

        BootstrapResult.Proceed first = proceed();
        assertThat(first.recovery()).contains(order);
        try (RatisClusterLog log = open(config(), order.name())) {
            first.logOpened();
            apply(log, order.command());
            assertThat(log.applied().state()).isEqualTo(order.command().state());
        }
        assertThat(nodes.marker("node-a").recovery()).isEqualTo(1);
        assertThat(proceed().recovery()).contains(order);

        RecoveryOrder again = work.create(Set.of(D), "ops");
        assertThat(again.number()).isEqualTo(2);
    }

    @Test
    void a_start_that_is_aborted_before_the_new_log_is_open_is_repeated() throws Exception {
        RecoveryOrders work = work();
        RecoveryOrder order = work.create(Set.of(B, C), "ops");
        work.accept(order);

        assertThat(proceed().recovery()).contains(order);
        assertThat(proceed().recovery()).contains(order);
        assertThat(nodes.marker("node-a").recovery()).isZero();
        // The first recovered group never started, so the next recovery starts from the same state.
        assertThat(work.create(Set.of(D), "ops").number()).isEqualTo(2);
    }

    @Test
    void a_second_recovery_retires_the_group_that_a_first_one_has_just_created() throws Exception {
        RecoveryOrders work = work();
        RecoveryOrder order = work.create(Set.of(B, C), "ops");
        work.accept(order);
        assertThat(proceed().isMovingToRecoveredGroup()).isTrue();
        open(config(), order.name()).close();
        RecoveryOrder second = work.create(Set.of(D), "ops");
        work.accept(second);

        BootstrapResult.Proceed start = proceed();

        assertThat(start.isMovingToRecoveredGroup()).isTrue();
        try (RatisClusterLog log = open(config(), second.name())) {
            start.logOpened();
            apply(log, second.command());
        }
        assertThat(proceed().isMovingToRecoveredGroup()).isFalse();
    }

    @Test
    void a_recovered_group_whose_log_is_lost_is_not_joined_with_an_empty_one() throws Exception {
        RecoveryOrders work = work();
        work.accept(work.create(Set.of(B, C), "ops"));
        proceed().logOpened();
        Path raft = config().directories().raft();
        Files.move(raft, raft.resolveSibling("lost"));

        BootstrapResult.Refused refused = nodes.refused(nodes.start("node-a", false, DEADLINE));

        assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
        assertThat(refused.message()).contains("the log is lost");
    }

    @Test
    void orders_that_are_not_for_this_node_are_refused() throws Exception {
        RecoveryOrders work = work();
        RecoveryOrder order = work.create(Set.of(B, C), "ops");

        assertThatThrownBy(() -> work.create(Set.of(A, B), "ops")).hasMessageContaining("it is the local node");
        assertThatThrownBy(() -> new RecoveryOrders(nodes.config("node-b")).accept(order))
                .hasMessageContaining("is treated as lost");
        ClusterCommand.RecoverCluster from = order.command();
        RecoveryOrder older = new RecoveryOrder(new ClusterCommand.RecoverCluster(
                from.state(), from.requestedBy(), from.logTerm(), from.logIndex() - 1));
        assertThatThrownBy(() -> work.accept(older)).hasMessageContaining("Raft log is ahead");
        work.accept(order);
        RecoveryOrder other = new RecoveryOrder(
                new ClusterCommand.RecoverCluster(from.state(), "another operator", from.logTerm(), from.logIndex()));
        assertThatThrownBy(() -> work.accept(other))
                .isInstanceOf(RecoveryRefusal.class)
                .hasMessageContaining("a different order");
    }

    @Test
    void a_node_that_was_left_behind_does_not_start_until_it_is_given_the_order() throws Exception {
        RecoveryOrders work = work();
        RecoveryOrder order = work.create(Set.of(B, C), "ops");
        new RecoveryFiles(config().directories().state()).writeLeftBehindBy(1);

        BootstrapResult.Refused refused = nodes.refused(nodes.start("node-a", false, DEADLINE));
        assertThat(refused.exit()).isEqualTo(AgentExit.NOT_FOUNDED);
        assertThat(refused.message()).contains("recovered without this node (recovery 1)");
        assertThat(refused.isLeftBehind()).isTrue();

        work.accept(order);
        assertThat(proceed().recovery()).contains(order);
    }

    @Test
    void an_unreadable_recovery_file_is_a_reason_to_fence() throws Exception {
        Files.writeString(config().directories().state().resolve("left-behind-by"), "?");

        BootstrapResult.Refused refused = nodes.refused(nodes.start("node-a", false, DEADLINE));

        assertThat(refused.message()).contains("left-behind-by is corrupt");
        assertThat(refused.isLeftBehind()).isTrue();
    }

    @Test
    void a_log_whose_first_segment_is_missing_is_refused() throws Exception {
        try (Stream<Path> files = Files.walk(config().directories().raft())) {
            Path segment = files.filter(
                            file -> String.valueOf(file.getFileName()).startsWith("log_"))
                    .findFirst()
                    .orElseThrow();
            Files.delete(segment);
        }

        assertThatThrownBy(() -> work().create(Set.of(B, C), "ops")).isInstanceOf(RecoveryRefusal.class);
    }

    @Test
    void an_order_that_is_missing_or_older_than_the_group_is_a_reason_to_stop() throws Exception {
        RecoveryOrders work = work();
        work.accept(work.create(Set.of(B, C), "ops"));
        proceed().logOpened();
        Files.delete(config().directories().state().resolve("recovery-order"));

        assertThat(nodes.refused(nodes.start("node-a", false, DEADLINE)).message())
                .contains("recovery-order")
                .contains("is missing");
    }

    @Test
    void the_only_survivor_restores_its_order_with_the_command_that_it_names() throws Exception {
        RecoveryOrder order = work().create(Set.of(B, C, D), "ops");
        Path file = work().accept(order);
        proceed().logOpened();

        for (FileFault fault : FileFault.values()) {
            fault.applyTo(file);
            String message = fault == FileFault.MISSING
                    ? nodes.refused(nodes.start("node-a", false, DEADLINE)).message()
                    : StateCheck.run(config()).orElseThrow().message();

            String command = message.substring(message.lastIndexOf(": ") + 2);
            assertThat(command).startsWith("cp ");
            assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor())
                    .isZero();
            assertThat(proceed().recovery()).contains(order);
        }
    }

    @Test
    void an_order_is_withdrawn_by_copying_the_previous_one_over_it() throws Exception {
        RecoveryOrder first = work().create(Set.of(B, C), "ops");
        work().accept(first);
        Path file = work().accept(work().create(Set.of(D), "ops"));

        Files.writeString(file, first.text());

        assertThat(StateCheck.run(config())).isEmpty();
        assertThat(proceed().recovery()).contains(first);
    }

    @Test
    void a_damaged_recovered_group_is_not_mistaken_for_one_that_never_started() throws Exception {
        work().accept(work().create(Set.of(B, C), "ops"));
        proceed().logOpened();
        assertThat(work().pendingOrder(Set.of(B, C))).isPresent();

        RaftRepair.of(config()).orElseThrow().begin();

        assertThat(work().pendingOrder(Set.of(B, C))).isEmpty();
        assertThat(work().log().applied().state().isBootstrapped()).isFalse();
    }

    @Test
    void a_damaged_identity_is_given_up_with_one_command() throws Exception {
        FileFault.ZEROED.applyTo(config().directories().state().resolve("initialised"));

        assertThat(StateCheck.run(config()).orElseThrow().message())
                .contains("initialised", "quorate-agent repair-raft");
        assertThat(RaftRepair.replaceRecord(config())).isTrue();

        assertThat(StateCheck.run(config())).isEmpty();
        assertThat(RaftRepair.of(config()).orElseThrow().condition()).isEqualTo(LogCondition.DAMAGED);
        assertThat(RaftRepair.replaceRecord(config())).isFalse();
    }

    @Test
    void a_survivor_with_a_damaged_identity_still_moves_to_the_new_group() throws Exception {
        work().accept(work().create(Set.of(B, C), "ops"));
        FileFault.HALVED.applyTo(config().directories().state().resolve("initialised"));

        assertThat(StateCheck.run(config()).orElseThrow().needsFence()).isTrue();
        assertThat(RaftRepair.replaceRecord(config())).isTrue();

        assertThat(proceed().isMovingToRecoveredGroup()).isTrue();
    }

    private BootstrapResult.Proceed proceed() throws Exception {
        BootstrapResult result = nodes.result(nodes.start("node-a", false, DEADLINE));
        assertThat(result).as("%s", result).isInstanceOf(BootstrapResult.Proceed.class);
        return (BootstrapResult.Proceed) result;
    }

    private AgentConfig config() {
        return nodes.config("node-a");
    }

    private RecoveryOrders work() {
        return new RecoveryOrders(config());
    }

    /** Opens the Raft log with this node as its only voter, so that it can commit alone. */
    private static RatisClusterLog open(AgentConfig config, String recovery) throws Exception {
        int port = FreePorts.next();
        new RaftDirectory(config.directories().raft(), "demo", recovery).initialize();
        return RatisClusterLog.open(RatisSettings.of(
                        "demo",
                        A,
                        1,
                        config.directories().raft(),
                        "127.0.0.1",
                        port,
                        List.of(new RaftVoter(A, 1, "127.0.0.1:" + port)))
                .withRecovery(recovery));
    }

    private static void apply(RatisClusterLog log, ClusterCommand command) throws Exception {
        await().atMost(TIMEOUT).until(() -> log.leadership().isSelfReady());
        assertThat(log.propose(command, DEADLINE).get(DEADLINE.toSeconds() + 5, TimeUnit.SECONDS))
                .matches(outcome -> outcome.isApplied(), "applied: " + command);
    }
}
