package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Seeded bugs like those of {@link SeededBug}, each of which removes one protection against a reverted node. */
public enum RevertBug implements Parts {
    /** The Raft state has no acknowledged position, so neither the coordinator nor the state machine checks a grant. */
    GRANT_NOT_CHECKED("is promoted without the protected") {
        @Override
        Acknowledgements recorded(ClusterState before, ClusterCommand command, Acknowledgements real) {
            return real.withPosition(Optional.empty());
        }
    },

    /** A forced failover keeps the position. */
    POSITION_NOT_CLEARED("is promoted without the recorded position") {
        @Override
        Acknowledgements recorded(ClusterState before, ClusterCommand command, Acknowledgements real) {
            return real.withPosition(real.position().or(before.acknowledgements()::position));
        }
    },

    /** A forced failover does not record the history that it abandons. */
    HISTORY_NOT_ABANDONED("although the loss was accepted") {
        @Override
        Acknowledgements recorded(ClusterState before, ClusterCommand command, Acknowledgements real) {
            return new Acknowledgements(real.position(), List.of(), real.incomplete(), real.keptBy());
        }
    },

    /** An automatic election opens the gate, as if an operator had accepted its loss. */
    EVERY_GRANT_ABANDONS("is discarded") {
        @Override
        Acknowledgements recorded(ClusterState before, ClusterCommand command, Acknowledgements real) {
            return before.walHistory()
                    .newest()
                    .filter(any -> command instanceof GrantLease)
                    .map(real::abandoning)
                    .orElse(real);
        }
    },

    /** A refused rewind leaves no mark in the history. */
    LOSS_NOT_RECORDED("the history does not show the loss") {
        @Override
        Acknowledgements recorded(ClusterState before, ClusterCommand command, Acknowledgements real) {
            return new Acknowledgements(real.position(), real.abandoned(), List.of(), real.keptBy());
        }
    },

    /** A former primary has no acknowledged position in its own record. */
    PRIMARY_RECORD_IGNORED("is discarded") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return withoutRecord(
                    real, own -> own.isOwnTimeline() && !host.postgres().isWritable());
        }
    },

    /** A standby has no acknowledged position in its own record. */
    STANDBY_RECORD_IGNORED("is discarded") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return withoutRecord(real, own -> !own.isOwnTimeline());
        }
    };

    /** A part of the message of the violation that the bug must cause. */
    final String symptom;

    RevertBug(String symptom) {
        this.symptom = symptom;
    }

    /** Returns what the state machine records instead of the real result of the command. */
    Acknowledgements recorded(ClusterState before, ClusterCommand command, Acknowledgements real) {
        return real;
    }

    @Override
    public Transition apply(ClusterState state, ClusterCommand command) {
        Transition real = ClusterStateMachine.apply(state, command);
        return real.rejection().isPresent()
                ? real
                : Transition.applied(real.state()
                        .change()
                        .acknowledgements(recorded(state, command, real.state().acknowledgements()))
                        .build());
    }

    private static PostgresServer withoutRecord(PostgresServer real, Predicate<FlushedWal> isAffected) {
        return new WalStepsWrapper(real) {
            @Override
            public Optional<FlushedWal> flushed() {
                return super.flushed()
                        .map(own -> isAffected.test(own)
                                ? new FlushedWal(
                                        own.incarnation(), own.systemIdentifier(), own.position(), own.isOwnTimeline())
                                : own);
            }
        };
    }
}
