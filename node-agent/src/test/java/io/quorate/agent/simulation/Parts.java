package io.quorate.agent.simulation;

import io.quorate.agent.core.decision.standbycluster.SourceHost;
import io.quorate.agent.core.decision.sync.SynchronizedSlots;
import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.loop.StatusSink;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.os.BootClock;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Supplies the components that an agent gets from its host. A seeded bug replaces one of them; the defaults pass
 * everything through unchanged.
 */
interface Parts {
    Parts REAL = new Parts() {};

    /** The real agents in a {@link SiteProfile}. */
    Parts SITES = new Parts() {
        @Override
        public boolean hasSites() {
            return true;
        }
    };

    /**
     * Uses the real components with the latest format, in which an agent that is restarted gracefully keeps its lease
     * for longer.
     */
    Parts GRACEFUL_RESTARTS = new Parts() {
        @Override
        public List<Fault.Kind> faults() {
            List<Fault.Kind> kinds = new ArrayList<>(List.of(
                    Fault.Kind.AGENT_IS_KILLED,
                    Fault.Kind.AGENT_FREEZES,
                    Fault.Kind.IS_CUT_OFF,
                    Fault.Kind.HEARS_NOBODY,
                    Fault.Kind.IS_HEARD_BY_NOBODY,
                    Fault.Kind.NETWORK_IS_SLOW,
                    Fault.Kind.LEADER_IS_DEPOSED,
                    Fault.Kind.POSTGRES_CRASHES,
                    Fault.Kind.SWITCHOVER,
                    Fault.Kind.PAUSE));
            kinds.addAll(Collections.nCopies(5, Fault.Kind.AGENT_IS_RESTARTED));
            return kinds;
        }

        @Override
        public int format() {
            return ClusterState.FORMAT_VERSION;
        }
    };

    /** Uses the real components in a cluster that is created with eager failover. */
    Parts EAGER = new Eager() {};

    /** Adds slow servers and slow guards to the faults of {@link #REAL}. */
    Parts OVERLOADED = new Parts() {
        @Override
        public List<Fault.Kind> faults() {
            return withOverload(REAL.faults());
        }
    };

    /** Adds slow servers and slow guards to the faults of {@link #EAGER}. */
    Parts OVERLOADED_EAGER = new Eager() {
        @Override
        public List<Fault.Kind> faults() {
            return withOverload(EAGER.faults());
        }
    };

    /** Adds restarts of PostgreSQL, with faults between their steps, to the faults of {@link #REAL}. */
    Parts RESTARTS = new Restarts() {};

    /** Adds restarts of PostgreSQL, with faults between their steps, to the faults of {@link #EAGER}. */
    Parts RESTARTS_EAGER = new Eager() {
        @Override
        public List<Fault.Kind> faults() {
            return withRestarts(EAGER.faults());
        }
    };

    /** Adds policy changes, with faults between their steps, to the faults of {@link #EAGER}. */
    Parts POLICIES = new Policies() {};

    Parts POLICIES_WITHOUT_FAULTS = new Policies() {
        @Override
        public PolicyMode policyMode() {
            return PolicyMode.WITHOUT_FAULTS;
        }
    };

    /** Adds one loss of flushed WAL to the faults of {@link #REAL}. */
    Parts LOST_WAL = new LosesWal() {};

    /** Adds one loss of flushed WAL to the faults of {@link #EAGER}. */
    Parts LOST_WAL_EAGER = new Eager() {
        @Override
        public List<Fault.Kind> faults() {
            return withLostWal(EAGER.faults());
        }
    };

    /** Makes the loss of {@link #LOST_WAL} one that the primary cannot detect, which is otherwise rare. */
    Parts LOST_WAL_HIDDEN = new LosesWal() {
        @Override
        public boolean isWalLossHidden() {
            return true;
        }
    };

    /** Adds an upgrade to the latest format, before or during the faults, to runs that would stay in the first one. */
    static Parts upgraded(Parts like) {
        return new Parts() {
            @Override
            public List<Fault.Kind> faults() {
                return like.faults();
            }

            @Override
            public boolean hasSites() {
                return like.hasSites();
            }

            @Override
            public boolean isWalLossHidden() {
                return like.isWalLossHidden();
            }

            @Override
            public int format() {
                return ClusterState.FORMAT_VERSION;
            }
        };
    }

    /** Adds one loss of flushed WAL to the faults. */
    interface LosesWal extends Parts {
        @Override
        default List<Fault.Kind> faults() {
            return withLostWal(REAL.faults());
        }
    }

    /** Replaces the other storage faults, because the guarantee covers the storage of only one node. */
    private static List<Fault.Kind> withLostWal(List<Fault.Kind> others) {
        return Stream.concat(others.stream(), Stream.of(Fault.Kind.LOSES_FLUSHED_WAL))
                .filter(kind -> kind != Fault.Kind.DISK_IS_LOST && kind != Fault.Kind.DISK_IS_RESTORED)
                .toList();
    }

    /** Changes the policy. Only some of the clusters are created with eager failover. */
    interface Policies extends Eager {
        @Override
        default PolicyMode policyMode() {
            return PolicyMode.WITH_FAULTS;
        }
    }

    private static List<Fault.Kind> withRestarts(List<Fault.Kind> others) {
        return Stream.concat(others.stream(), Stream.of(Fault.Kind.values()).filter(Fault.Kind::isRestart))
                .toList();
    }

    /** Adds restarts of PostgreSQL to the faults. */
    interface Restarts extends Parts {
        @Override
        default List<Fault.Kind> faults() {
            return withRestarts(REAL.faults());
        }
    }

    private static List<Fault.Kind> withOverload(List<Fault.Kind> others) {
        List<Fault.Kind> kinds = new ArrayList<>(others);
        kinds.addAll(Collections.nCopies(8, Fault.Kind.POSTGRES_IS_SLOW));
        kinds.addAll(Collections.nCopies(4, Fault.Kind.GUARDS_ARE_SLOW));
        return kinds;
    }

    /** Enables eager failover, and adds graceful restarts and false alarms to the faults. */
    interface Eager extends Parts {
        @Override
        default boolean isEager() {
            return true;
        }

        @Override
        default List<Fault.Kind> faults() {
            return Stream.of(Fault.Kind.values())
                    .filter(kind -> !kind.isOverload() && !kind.isPolicy() && !kind.isRestart())
                    .filter(kind -> kind != Fault.Kind.PORT_IS_BLOCKED && kind != Fault.Kind.LOSES_FLUSHED_WAL)
                    .toList();
        }

        @Override
        default int format() {
            return ClusterState.FORMAT_VERSION;
        }
    }

    default boolean isEager() {
        return false;
    }

    default PolicyMode policyMode() {
        return PolicyMode.UNCHANGED;
    }

    /** Returns true if the primary loses only WAL that its agent has not seen and that no reachable standby has. */
    default boolean isWalLossHidden() {
        return false;
    }

    /** Applies a committed command to the state. */
    default Transition apply(ClusterState state, ClusterCommand command) {
        return ClusterStateMachine.apply(state, command);
    }

    default BootClock leaseTime(Host host) {
        return host.clock();
    }

    default Proposals proposals(Host host, Proposals real) {
        return real;
    }

    default PostgresServer server(Host host, PostgresServer real) {
        return real;
    }

    default LeaseGuard guard(Host host, LeaseGuard real) {
        return real;
    }

    /** Returns the time that the agent and the guard use as the time since boot, in nanoseconds. */
    default long readTime(HostClock clock) {
        return clock.bootNanos();
    }

    /** Returns the monotonic clock of the control loop and the coordinator. */
    default LongSupplier stopwatch(Host host) {
        return host.clock()::nanoTime;
    }

    /** Returns true if commits are acknowledged as soon as the primary has written them. */
    default boolean skipsSynchronousWait() {
        return false;
    }

    /**
     * Returns true if every streaming standby can acknowledge a commit, whether or not it is configured as synchronous.
     */
    default boolean countsAllStandbys() {
        return false;
    }

    /** Returns true if a standby confirms WAL that it has not flushed. */
    default boolean isReceiptConfirmed() {
        return false;
    }

    /** Returns true if WAL that was sent to a standby is reported as flushed there. */
    default boolean isSentSeenAsFlushed() {
        return false;
    }

    /** Sets the synchronous standbys of a primary. */
    default void waitFor(SimPostgres primary, SyncSet set) {
        primary.waitFor(set);
    }

    /** Returns the standbys that logical consumers wait for, given the other data nodes. */
    default Set<NodeId> synchronizedSlots(SimPostgres server, SyncSet set, Set<NodeId> others) {
        return SynchronizedSlots.standbysFor(set, others);
    }

    /** Returns true if the fence is not reinstalled after a promotion. */
    default boolean isFenceForgotten() {
        return false;
    }

    /** Returns true if the steps of a restart have the given bug. */
    default boolean has(RestartBug bug) {
        return false;
    }

    /** Returns the incarnation to assign to a data directory. */
    default long incarnation(NodeId node, long fresh) {
        return fresh;
    }

    /** Returns true if an incomplete copy is not marked as such. */
    default boolean isCopyUnmarked() {
        return false;
    }

    /** Returns the kinds of faults that a run may inject. */
    default List<Fault.Kind> faults() {
        return Stream.of(Fault.Kind.values())
                .filter(kind -> kind != Fault.Kind.AGENT_IS_RESTARTED
                        && kind != Fault.Kind.PORT_IS_BLOCKED
                        && kind != Fault.Kind.LOSES_FLUSHED_WAL
                        && !kind.isEager()
                        && !kind.isPolicy()
                        && !kind.isOverload()
                        && !kind.isRestart())
                .toList();
    }

    /** Returns the format to which the Raft log is upgraded at some point in the run. */
    default int format() {
        return ClusterState.FIRST_FORMAT_VERSION;
    }

    /** Returns the nanoseconds that a slow guard needs in addition to its usual time. The sum stays within the lease margin. */
    default long slowGuardDelay() {
        return 500 * Dice.MS;
    }

    /** Called when an agent dies, so that a seeded bug can affect its guards. */
    default void agentDied(Host host) {}

    default StatusSink statuses(Host host, StatusSink real) {
        return real;
    }

    /** Returns false for an agent that does not probe PostgreSQL ports, like that of an earlier version. */
    default boolean probesPorts(NodeId node) {
        return false;
    }

    default boolean hasSites() {
        return false;
    }

    /** Returns what an agent sees of a source host. */
    default SourceHost sourceHost(SourceHost.Known real, World asking) {
        return real;
    }

    default SourceCommand proposed(SourceCommand real, World world) {
        return real;
    }
}
