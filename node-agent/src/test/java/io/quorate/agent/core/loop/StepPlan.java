package io.quorate.agent.core.loop;

import io.quorate.agent.core.loop.PortBoundaries.Boundary;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The multi-step procedures of an agent, during which a test can stop it. Each starts in a healthy cluster whose
 * primary is node-a.
 */
enum StepPlan {
    /** The guard and the clock receive the deadline of a renewal. */
    RENEWAL("RenewLease arm") {
        @Override
        void begin(Stage stage) {
            // Renewals happen without a trigger.
        }
    },
    PAUSING("markPaused") {
        @Override
        void begin(Stage stage) {
            stage.cluster.propose(new PauseCluster("a test"));
        }
    },
    RESUMING("RenewLease arm") {
        @Override
        void prepare(Stage stage) {
            stage.cluster.propose(new PauseCluster("a test"));
            stage.cluster.pass(LoopCluster.LEASE);
        }

        @Override
        void begin(Stage stage) {
            stage.cluster.propose(new ResumeCluster("a test"));
        }
    },
    /** A standby promises, is promoted, and records its first synchronous set. */
    FAILOVER("stopReceiver RenewLease arm ReserveTimeline promote ReportPromoted EstablishEpoch admitClients") {
        @Override
        void begin(Stage stage) {
            stage.crash(stage.cluster.a());
        }

        @Override
        LoopNode subject(LoopCluster cluster) {
            return cluster.b();
        }
    },
    /** A promotion under the lease that the node already holds. */
    RESTART_IN_PLACE("startFenced ReserveTimeline promote ReportPromoted admitClients") {
        @Override
        void prepare(Stage stage) {
            ALONE.begin(stage);
            stage.awaitRecorded(0);
        }

        @Override
        void begin(Stage stage) {
            stage.cluster.a().server().killBy("a crash");
        }
    },
    STANDBY_LOST("applySync RecordSync") {
        @Override
        void begin(Stage stage) {
            stage.crash(stage.cluster.b());
        }
    },
    STANDBY_BACK("applySync RecordSync") {
        @Override
        void prepare(Stage stage) {
            STANDBY_LOST.begin(stage);
            stage.awaitRecorded(1);
        }

        @Override
        void begin(Stage stage) {
            stage.bringBack();
        }
    },
    ALONE("applySync RecordSync") {
        @Override
        void begin(Stage stage) {
            stage.crash(stage.cluster.b());
            stage.crash(stage.cluster.c());
        }
    },
    BACK_FROM_ALONE("applySync RecordSync") {
        @Override
        void prepare(Stage stage) {
            ALONE.begin(stage);
            stage.awaitRecorded(0);
        }

        @Override
        void begin(Stage stage) {
            stage.bringBack();
        }
    },
    HAND_OVER("checkpoint shutDown ReleaseLease stopFast markNoLease startFenced follow") {
        @Override
        void begin(Stage stage) {
            stage.cluster.propose(new BeginSwitchover(
                    1,
                    Switchover.Kind.SWITCHOVER,
                    Optional.of(stage.cluster.a().id()),
                    stage.cluster.b().id(),
                    "a test"));
        }
    },
    TAKE_OVER("RenewLease arm ReserveTimeline promote ReportPromoted EstablishEpoch admitClients") {
        @Override
        void begin(Stage stage) {
            HAND_OVER.begin(stage);
        }

        @Override
        LoopNode subject(LoopCluster cluster) {
            return cluster.b();
        }
    },
    /** The WAL that only node-a has is discarded. */
    REJOIN("markNoLease startFenced follow") {
        @Override
        void prepare(Stage stage) {
            stage.cluster.a().server().freeze().begin();
            stage.cluster.passUntil(Stage.LIMIT, "another node serves", () -> stage.cluster.isServedIn(2));
        }

        @Override
        void begin(Stage stage) {
            stage.cluster.a().server().freeze().end();
        }
    };

    /** The steps that occur all the time. They are part of another plan only where a lease begins. */
    private static final List<String> ROUTINE = List.of("RenewLease", "arm", "restartMissing", "updateClusterState");

    /** How many occurrences of a step are tested: one, or two in a long run. Later occurrences add nothing new. */
    private static final int TIMES = Integer.getInteger("endurance.rounds", 1) > 1 ? 2 : 1;

    /** How long the longest plan takes if it is not stopped. */
    static final Duration LENGTH = Duration.ofSeconds(8);

    private final String steps;

    /**
     * Creates a plan.
     *
     * @param steps the characteristic steps of the plan, separated by spaces
     */
    StepPlan(String steps) {
        this.steps = steps;
    }

    List<String> steps() {
        return List.of(steps.split(" "));
    }

    void prepare(Stage stage) {}

    abstract void begin(Stage stage);

    /** Returns the node whose agent is stopped. */
    LoopNode subject(LoopCluster cluster) {
        return cluster.a();
    }

    /** Returns the step boundaries that the agent passes if it is not stopped. */
    List<Boundary> boundaries() {
        try (LoopCluster cluster = LoopCluster.healthy()) {
            Stage stage = new Stage(cluster);
            prepare(stage);
            subject(cluster).boundaries().begin();
            begin(stage);
            cluster.pass(LENGTH);
            List<Boundary> passed = subject(cluster).boundaries().passed().stream()
                    .filter(boundary -> boundary.time() <= TIMES)
                    .filter(boundary -> steps().stream().anyMatch(ROUTINE::contains)
                            || ROUTINE.stream().noneMatch(boundary::isOf))
                    .toList();
            stage.heal();
            return passed;
        }
    }

    /** A cluster together with its injected faults. */
    static final class Stage {
        static final Duration LIMIT = Duration.ofSeconds(90);

        private final LoopCluster cluster;
        private final List<Gate> restarts = new ArrayList<>();

        Stage(LoopCluster cluster) {
            this.cluster = cluster;
        }

        private void crash(LoopNode node) {
            restarts.add(cluster.crash(node));
        }

        private void bringBack() {
            restarts.forEach(Gate::open);
        }

        private void awaitRecorded(int standbys) {
            cluster.passUntil(
                    LIMIT,
                    standbys + " synchronous standbys are recorded",
                    () -> cluster.state()
                            .established()
                            .filter(sync -> sync.members().size() == standbys)
                            .isPresent());
        }

        /** Writes to the serving primary, if there is one. An acknowledged write must never be lost. */
        void write() {
            List.of(cluster.a(), cluster.b(), cluster.c()).stream()
                    .map(LoopNode::server)
                    .filter(FakePostgresServer::serves)
                    .findFirst()
                    .ifPresent(server -> server.write(100));
            cluster.settle();
        }

        /** Advances time until the condition holds, and returns false if the limit is reached first. */
        boolean isWithin(Duration limit, BooleanSupplier condition) {
            Duration until = cluster.now().plus(limit);
            cluster.settle();
            while (!condition.getAsBoolean() && cluster.now().compareTo(until) < 0) {
                cluster.pass(LoopCluster.STEP);
            }
            return condition.getAsBoolean();
        }

        /** Heals all faults, and waits until one node serves and the others stream. */
        void heal() {
            bringBack();
            if (cluster.state().pause().kind() == PauseState.Kind.PAUSED) {
                cluster.propose(new ResumeCluster("a test"));
            }
            cluster.passUntil(LIMIT, "one node serves and two stream", this::isHealthy);
        }

        private boolean isHealthy() {
            long streaming = List.of(cluster.a(), cluster.b(), cluster.c()).stream()
                    .filter(node -> node.server().isStreaming())
                    .count();
            return cluster.isServedIn(cluster.epoch().number()) && streaming == 2;
        }
    }
}
