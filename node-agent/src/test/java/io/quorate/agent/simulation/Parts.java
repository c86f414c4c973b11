package io.quorate.agent.simulation;

import io.quorate.agent.fencing.LeaseGuard;
import io.quorate.agent.loop.StatusSink;
import io.quorate.agent.os.BootClock;
import io.quorate.agent.postgres.PostgresServer;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** What agents get of their hosts. A seeded bug puts something else between the two; this one puts nothing there. */
interface Parts {
    Parts REAL = new Parts() {};

    /** The same in the latest format, in which an agent that is restarted by a polite signal keeps its lease for longer. */
    Parts POLITE = new Parts() {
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

    /** The same in a cluster that is founded with eager failover. */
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

    private static List<Fault.Kind> withOverload(List<Fault.Kind> others) {
        List<Fault.Kind> kinds = new ArrayList<>(others);
        kinds.addAll(Collections.nCopies(8, Fault.Kind.POSTGRES_IS_SLOW));
        kinds.addAll(Collections.nCopies(4, Fault.Kind.GUARDS_ARE_SLOW));
        return kinds;
    }

    /** Everything may go wrong, polite restarts and false alarms too. */
    interface Eager extends Parts {
        @Override
        default boolean isEager() {
            return true;
        }

        @Override
        default List<Fault.Kind> faults() {
            return Stream.of(Fault.Kind.values())
                    .filter(kind -> !kind.isOverload())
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

    /** What agent and guard take for the time since the machine was started, in nanoseconds. */
    default long readTime(HostClock clock) {
        return clock.bootNanos();
    }

    /** The stopwatches of loop and coordinator. */
    default LongSupplier stopwatch(Host host) {
        return host.clock()::nanoTime;
    }

    /** Commits are acknowledged as soon as the primary has them. */
    default boolean isNobodyWaitedFor() {
        return false;
    }

    /** Whoever streams acknowledges, whether the primary was told to wait for it or not. */
    default boolean isEverybodyCounted() {
        return false;
    }

    /** A standby confirms what it has not flushed. */
    default boolean isReceiptConfirmed() {
        return false;
    }

    /** What was sent to a standby is reported as flushed there. */
    default boolean isSentSeenAsFlushed() {
        return false;
    }

    /** A primary is told whom to wait for. */
    default void waitFor(SimPostgres primary, SyncSet set) {
        primary.waitFor(set);
    }

    /** After a promotion nothing is put back where the fence was. */
    default boolean isFenceForgotten() {
        return false;
    }

    /** The name of a data directory's life. */
    default long incarnation(NodeId node, long fresh) {
        return fresh;
    }

    /** Nothing marks a copy that has not come to its end. */
    default boolean isCopyUnmarked() {
        return false;
    }

    /** What may go wrong in its lives. */
    default List<Fault.Kind> faults() {
        return Stream.of(Fault.Kind.values())
                .filter(kind -> kind != Fault.Kind.AGENT_IS_RESTARTED && !kind.isEager() && !kind.isOverload())
                .toList();
    }

    /** What the log is written in, from some moment on. */
    default int format() {
        return ClusterState.FIRST_FORMAT_VERSION;
    }

    /** Returns the nanoseconds that a slow guard needs in addition to its usual time. The sum stays within the lease margin. */
    default long slowGuardDelay() {
        return 500 * Dice.MS;
    }

    /** What an agent's death does to its guards. */
    default void agentDied(Host host) {}

    default StatusSink statuses(Host host, StatusSink real) {
        return real;
    }
}
