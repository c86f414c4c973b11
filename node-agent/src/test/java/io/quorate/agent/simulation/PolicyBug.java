package io.quorate.agent.simulation;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Upstream;
import io.quorate.consensus.command.ActivatePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.PolicyLog;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** Seeded bugs like those of {@link SeededBug}, for changes of the policy. */
public enum PolicyBug implements Parts.Policies {
    /** An election follows the desired policy instead of the active one. */
    ELECTED_BY_DESIRED_POLICY("is primary and has lost") {
        @Override
        public Transition apply(ClusterState state, ClusterCommand command) {
            Transition real = ClusterStateMachine.apply(state, command);
            return real.rejection().isEmpty()
                            && real.state().lease().isEmpty()
                            && real.state().settings().isAsync()
                    ? Transition.applied(activated(real.state()))
                    : real;
        }
    },

    /** The agent activates a policy although the sessions may still use the previous synchronous set. */
    ACTIVATED_WITHOUT_VERIFICATION("too few copies") {
        @Override
        public void waitFor(SimPostgres primary, SyncSet set) {
            if (primary.admitsClients()
                    && set.acknowledgements() > primary.waitsFor().acknowledgements()) {
                primary.waitForLater(set, 1_000 * Dice.MS);
            } else {
                primary.waitFor(set);
            }
        }
    },

    /** A late activation applies to whichever policy is desired when it arrives. */
    ACTIVATION_WITHOUT_NUMBER("too few copies") {
        @Override
        public Transition apply(ClusterState state, ClusterCommand command) {
            return ClusterStateMachine.apply(
                    state,
                    command instanceof ActivatePolicy late
                            ? new ActivatePolicy(
                                    late.holder(),
                                    late.epoch(),
                                    state.policies().number(),
                                    late.revision())
                            : command);
        }
    },

    /** A new primary disables eager failover without waiting for the end of its predecessor's lease. */
    EAGER_OFF_WITHOUT_WAITING("more than one server accepts writes") {
        @Override
        public Proposals proposals(Host host, Proposals real) {
            return (command, deadline) -> {
                ClusterState state = host.raft().applied().state();
                if (state.activeSettings().eagerFailover()
                        && state.settings().equals(state.activeSettings().withEagerFailover(false))) {
                    state.established().ifPresent(record -> {
                        var _ = real.propose(
                                new ActivatePolicy(
                                        host.id(),
                                        record.epoch(),
                                        state.policies().number(),
                                        record.revision()),
                                deadline);
                    });
                }
                return real.propose(command, deadline);
            };
        }
    },

    /** The holder uses a longer renewal interval at once, while its deadline still comes from the shorter lease. */
    NEW_INTERVAL_AT_ONCE("has interrupted the primary") {
        @Override
        public Proposals proposals(Host host, Proposals real) {
            AtomicLong sentAt = new AtomicLong();
            return (command, deadline) -> {
                if (command instanceof ClusterCommand.RenewLeaseFor) {
                    ClusterState state = host.raft().applied().state();
                    Duration interval = state.settings().renewalInterval();
                    if (interval.compareTo(state.activeSettings().renewalInterval()) > 0
                            && host.clock().nanoTime() - sentAt.get() < interval.toNanos()) {
                        return new CompletableFuture<>();
                    }
                    sentAt.set(host.clock().nanoTime());
                }
                return real.propose(command, deadline);
            };
        }

        @Override
        public PolicyMode policyMode() {
            return PolicyMode.WITHOUT_FAULTS;
        }
    },

    /** Without eager failover, a standby ignores the renewal count that ends its promise from an earlier suspicion. */
    RENEWALS_ONLY_WHEN_EAGER("has not recovered") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new ServerWrapper(real) {
                @Override
                public ActionResult<Void> follow(Upstream to, Duration deadline) {
                    boolean isEager = host.raft().applied().state().settings().eagerFailover();
                    return real.follow(
                            isEager ? to : new Upstream(to.node(), to.host(), to.port(), to.epoch()), deadline);
                }
            };
        }

        @Override
        public List<Fault.Kind> faults() {
            return List.of(Fault.Kind.IS_CUT_OFF_UNTIL_DOUBTED, Fault.Kind.SEEMS_LOST, Fault.Kind.POSTGRES_CRASHES);
        }
    };

    private final String symptom;

    PolicyBug(String symptom) {
        this.symptom = symptom;
    }

    /** Returns a part of the message of the violation that the bug must cause. */
    String symptom() {
        return symptom;
    }

    private static ClusterState activated(ClusterState state) {
        PolicyLog log = state.policies();
        return state.change()
                .policies(new PolicyLog(log.versions(), Optional.empty(), log.asyncSwitches()))
                .build();
    }
}
