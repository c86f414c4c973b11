package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;

/**
 * Injects faults in random order and then heals them all. {@link SafetyCheck} must find no violation, and a primary
 * must serve afterwards. A seed repeats the same faults, but not the timing of the threads.
 */
@Tag("lengthy")
class RandomScenarioTest {
    private static final int FAULTS = 25;
    private static final List<Step> FAILING = List.of(Step.START, Step.CUT, Step.PROMOTE, Step.ADMIT);
    private static final List<Step> HOLDING = List.copyOf(EnumSet.allOf(Step.class));
    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(90);

    private final LoopCluster cluster = LoopCluster.healthy();
    private final List<String> trace = new ArrayList<>();
    private Random random = new Random(0);
    private Optional<LoopNode> isolated = Optional.empty();
    private Optional<LoopNode> frozen = Optional.empty();
    private Optional<LoopNode> stopped = Optional.empty();
    private Optional<Gate> held = Optional.empty();

    @RepeatedTest(3)
    void random_faults_leave_at_most_one_primary_and_exactly_one_after_healing(RepetitionInfo repetition) {
        walk(repetition, () -> {});
    }

    @RepeatedTest(2)
    void random_faults_during_switchovers_in_a_pause_leave_at_most_one_primary(RepetitionInfo repetition) {
        cluster.propose(new UseFormat(ClusterCommand.PAUSE_FORMAT));
        walk(repetition, () -> {
            LoopNode to = List.of(cluster.a(), cluster.b(), cluster.c()).get(random.nextInt(3));
            inject(to, "pause and switchover", () -> {
                submit(new PauseCluster("a test"));
                switchOver(to);
            });
        });
    }

    private void walk(RepetitionInfo repetition, Runnable beforeFault) {
        long seed = Long.getLong("quorate.walk.first", 0L) + repetition.getCurrentRepetition();
        random = new Random(seed);
        try (cluster) {
            for (int i = 0; i < FAULTS; i++) {
                write();
                beforeFault.run();
                injectFault();
                cluster.pass(Duration.ofMillis(250L * random.nextInt(10)));
                restartExitedAgents();
                keepALeader();
            }
            healAll();
            assertThat(isHealthy()).isTrue();
        } catch (AssertionError found) {
            throw new AssertionError("seed " + seed + ": " + trace + "\n" + found.getMessage(), found);
        }
    }

    /** Writes to the node that is serving. No commit that it acknowledges may ever be lost. */
    private void write() {
        List.of(cluster.a(), cluster.b(), cluster.c()).stream()
                .map(LoopNode::server)
                .filter(FakePostgresServer::serves)
                .filter(server -> !server.hang().isOn())
                .findFirst()
                .ifPresent(server -> server.write(1L + random.nextInt(1_000)));
    }

    private void injectFault() {
        LoopNode node = List.of(cluster.a(), cluster.b(), cluster.c()).get(random.nextInt(3));
        switch (random.nextInt(19)) {
            case 0, 1 -> inject(node, "crashes", () -> node.server().killBy("a crash"));
            case 2 -> inject(node, "is partitioned", () -> isolate(node));
            case 3 -> inject(node, "heals", this::heal);
            case 4 -> inject(node, "freezes or thaws", () -> freezeOrThaw(node));
            case 5 -> inject(node, "stops or starts", () -> stopOrStart(node));
            case 6 -> inject(node, "outcomes are lost", () -> cluster.logs().loseOutcomes());
            case 7 ->
                inject(node, "outcomes are delivered", () -> cluster.logs().deliverOutcomes());
            case 8 -> delay(node, 250L * random.nextInt(8));
            case 9 -> inject(node, "is elected", () -> elect(node));
            case 10 -> inject(node, "pause or resume", this::pauseOrResume);
            case 11 -> inject(node, "switchover", () -> switchOver(node));
            case 12 ->
                inject(node, "guard takes no orders", () -> node.guard().acceptInstructions(random.nextBoolean()));
            case 13 -> inject(node, "its loop hangs or resumes", () -> toggleHang(node));
            case 14 -> holdOrOpen(node);
            case 16, 17 ->
                inject(
                        node,
                        "its server hangs or resumes",
                        () -> hangOrGoOn(node.server().hang()));
            case 15 -> inject(node, "one of its guards is killed", () -> killOneOfTwo(node.guard()));
            default -> failAt(node, FAILING.get(random.nextInt(FAILING.size())));
        }
    }

    private static void killOneOfTwo(FakeGuard guard) {
        if (guard.isComplete()) {
            guard.killOne();
        }
    }

    private void delay(LoopNode node, long millis) {
        inject(node, "delay of " + millis + " ms", () -> cluster.logs().delay(Duration.ofMillis(millis)));
    }

    private void failAt(LoopNode node, Step step) {
        inject(node, "fails at " + step, () -> node.server().failAt(step));
    }

    private void inject(LoopNode node, String what, Runnable accident) {
        trace.add("\n" + cluster.now().toMillis() + " " + node.id() + " " + what);
        accident.run();
    }

    private void isolate(LoopNode node) {
        if (isolated.isEmpty() && stopped.isEmpty()) {
            isolated = Optional.of(node);
            cluster.isolate(node);
        }
    }

    private void heal() {
        isolated = Optional.empty();
        cluster.heal();
    }

    private void freezeOrThaw(LoopNode node) {
        if (frozen.isPresent()) {
            frozen.get().server().freeze().end();
            frozen = Optional.empty();
        } else if (stopped.filter(node::equals).isEmpty()) {
            frozen = Optional.of(node);
            node.server().freeze().begin();
        }
    }

    private void toggleHang(LoopNode node) {
        if (node.hang().isOn()) {
            node.hang().end();
        } else {
            node.hang().begin();
        }
    }

    private void hangOrGoOn(FakeHang hang) {
        switch (random.nextInt(3)) {
            case 0 -> hang.stopWriting();
            case 1 -> hang.stopAnswering();
            default -> hang.end();
        }
    }

    /**
     * Blocks a step on one node, or releases the blocked step. Blocked calls resume only at the next fault of this
     * kind.
     */
    private void holdOrOpen(LoopNode node) {
        if (held.isPresent()) {
            inject(node, "the blocked step resumes", held.get()::open);
            held = Optional.empty();
        } else {
            Step step = HOLDING.get(random.nextInt(HOLDING.size()));
            inject(
                    node,
                    "is held at " + step,
                    () -> held = Optional.of(node.server().holdAt(step)));
        }
    }

    private void stopOrStart(LoopNode node) {
        if (stopped.isPresent()) {
            // An agent whose first observation is blocked never runs its loop, so virtual time could not advance.
            held.ifPresent(Gate::open);
            stopped.get().restartAgent();
            stopped = Optional.empty();
        } else if (isolated.isEmpty() && node.takesTurns()) {
            stopped = Optional.of(node);
            node.stopAgent();
        }
    }

    /** Restarts the agents that have exited, as the service manager does. */
    private void restartExitedAgents() {
        for (LoopNode node : List.of(cluster.a(), cluster.b(), cluster.c())) {
            if (!node.exits().isEmpty() && frozen.filter(node::equals).isEmpty()) {
                trace.add("\n" + cluster.now().toMillis() + " " + node.id() + " exited: " + node.exits());
                held.ifPresent(Gate::open);
                node.exits().clear();
                node.stopAgent();
                node.restartAgent();
            }
        }
    }

    private void elect(LoopNode node) {
        if (canLead(node)) {
            cluster.logs().elect(node.id());
        }
    }

    private boolean canLead(LoopNode node) {
        return isolated.filter(node::equals).isEmpty()
                && stopped.filter(node::equals).isEmpty();
    }

    private void keepALeader() {
        Optional<NodeId> leader = cluster.logs().leader();
        if (leader.filter(id -> canLead(cluster.node(id))).isEmpty() && random.nextBoolean()) {
            List.of(cluster.c(), cluster.b(), cluster.a()).stream()
                    .filter(this::canLead)
                    .findFirst()
                    .ifPresent(this::elect);
        }
    }

    private void pauseOrResume() {
        boolean isPaused = cluster.state().pause().kind() == PauseState.Kind.PAUSED;
        submit(isPaused ? new ResumeCluster("a test") : new PauseCluster("a test"));
    }

    private void switchOver(LoopNode to) {
        Optional<NodeId> from = cluster.state().lease().map(Lease::holder);
        long id = cluster.state().lastSwitchoverId() + 1;
        submit(new BeginSwitchover(
                id,
                Switchover.Kind.SWITCHOVER,
                from,
                to.id(),
                "a test",
                cluster.state().pause().blocksLeaseChanges()));
    }

    private void submit(ClusterCommand command) {
        Optional<NodeId> leader = cluster.logs().leader();
        if (leader.isPresent()) {
            var _ = cluster.logs().log(leader.get()).propose(command, RECOVERY_TIMEOUT);
        }
    }

    private void healAll() {
        trace.add("\npeace");
        heal();
        frozen.ifPresent(node -> node.server().freeze().end());
        stopped.ifPresent(LoopNode::restartAgent);
        held.ifPresent(Gate::open);
        frozen = Optional.empty();
        stopped = Optional.empty();
        cluster.logs().deliverOutcomes();
        cluster.logs().delay(Duration.ZERO);
        List.of(cluster.a(), cluster.b(), cluster.c()).forEach(node -> {
            node.guard().acceptInstructions(true);
            node.hang().end();
            node.server().hang().end();
        });
        cluster.settle();
        restartExitedAgents();
        cluster.logs().elect(cluster.c().id());
        cluster.settle();
        if (cluster.state().pause().kind() == PauseState.Kind.PAUSED) {
            submit(new ResumeCluster("a test"));
        }
        cluster.passUntil(RECOVERY_TIMEOUT, "one node serves and two stream", this::isHealthy);
    }

    private boolean isHealthy() {
        return cluster.isServedIn(cluster.epoch().number())
                && List.of(cluster.a(), cluster.b(), cluster.c()).stream()
                                .filter(node -> node.server().isStreaming())
                                .count()
                        == 2;
    }
}
