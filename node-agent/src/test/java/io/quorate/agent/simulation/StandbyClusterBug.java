package io.quorate.agent.simulation;

import io.quorate.agent.core.decision.standbycluster.SourceHost;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Deliberate bugs in standby clusters, each with a part of the message of the invariant that must detect it. */
enum StandbyClusterBug implements Parts {
    /** A source in its own switchover counts as demoted. */
    RECOVERY_COUNTS_AS_DEMOTION("both clusters") {
        @Override
        public SourceHost sourceHost(SourceHost.Known real, World asking) {
            return new SourceHost.Known(
                    real.server(),
                    real.systemIdentifier(),
                    real.majorVersion(),
                    true,
                    asking.newest().members().keySet(),
                    asking.remote().stream()
                            .flatMap(server -> server.disk.wal.shutdownCheckpoint().stream())
                            .findFirst());
        }
    },
    /** The lease goes to another node than the one whose WAL was checked. */
    UNCHECKED_NODE_IS_PROMOTED("has lost the acknowledged") {
        @Override
        public SourceCommand proposed(SourceCommand real, World world) {
            SimPostgres last = world.servers().stream()
                    .filter(server -> server.disk.incarnation.isPresent())
                    .min(Comparator.comparingInt(server -> server.disk.flushed))
                    .orElse(world.servers().get(0));
            return real instanceof SourceCommand.Promote promote
                    ? new SourceCommand.Promote(
                            real.lastEpoch(),
                            List.of(new Promise(
                                    last.node,
                                    last.disk.wal.end(),
                                    last.disk.incarnation.orElseThrow(),
                                    real.lastEpoch().next())),
                            promote.isConfirmed(),
                            0,
                            promote.reason())
                    : real;
        }
    },
    /** After a failover during a demotion, the next primary stops at once. */
    DEMOTION_DOES_NOT_AWAIT_STANDBY_CLUSTER("has stopped before") {
        @Override
        public Transition apply(ClusterState state, ClusterCommand command) {
            Transition real = REAL.apply(state, command);
            return real.isApplied() && real.state().isDemoting()
                    ? REAL.apply(
                            real.state(),
                            new SourceCommand.Report(
                                    real.state().lastEpoch(),
                                    state.systemIdentifier().orElseThrow(),
                                    ClusterStates.sourceServer(true, 1)))
                    : real;
        }
    },
    NO_TIMELINE_GAP("has two histories") {
        @Override
        public Transition apply(ClusterState state, ClusterCommand command) {
            return REAL.apply(
                    state,
                    command instanceof SourceCommand.Promote promote
                            ? new SourceCommand.Promote(
                                    promote.lastEpoch(), promote.copies(), false, 0, promote.reason())
                            : command);
        }
    },
    /** The cluster keeps its first upstream when the source fails over. */
    UPSTREAM_NEVER_CHANGES("have not settled") {
        @Override
        public Transition apply(ClusterState state, ClusterCommand command) {
            return REAL.apply(
                    state,
                    command instanceof SourceCommand.Report
                                    && state.sourceServer().isPresent()
                            ? new ClusterCommand.Observe()
                            : command);
        }
    },
    /** The demotion records the position of the last renewal instead of the shutdown checkpoint. */
    DEMOTION_DOES_NOT_AWAIT_SHUTDOWN("have not settled") {
        @Override
        public Transition apply(ClusterState state, ClusterCommand command) {
            Transition real = REAL.apply(state, command);
            return real.state()
                    .lease()
                    .filter(lease -> real.state().isDemoting())
                    .map(lease -> REAL.apply(
                            real.state(),
                            new ClusterCommand.ReleaseLease(
                                    lease.holder(),
                                    lease.epoch(),
                                    lease.renewals(),
                                    lease.position(),
                                    Optional.empty(),
                                    "a bug")))
                    .orElse(real);
        }
    };

    final String symptom;

    StandbyClusterBug(String symptom) {
        this.symptom = symptom;
    }
}
