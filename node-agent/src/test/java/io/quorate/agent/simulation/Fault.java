package io.quorate.agent.simulation;

import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Locale;

/**
 * A fault that is injected during a simulation run and repaired later.
 *
 * @param durationNanos the duration in nanoseconds
 * @param targetsPrimary true if the fault targets the current primary, provided that there is one
 * @param number the index of the host that is targeted otherwise
 * @param other the index of the second host, for faults that involve two, the index of the {@link PolicyEdit}, or
 *     the seed of a {@link WalLossFault}
 */
record Fault(Kind kind, When when, long durationNanos, boolean targetsPrimary, int number, int other) {
    enum Kind {
        POSTGRES_CRASHES,
        POSTGRES_HANGS,
        WRITES_HANG,
        AGENT_IS_KILLED,
        AGENT_IS_RESTARTED,
        AGENT_FREEZES,
        HOST_IS_SUSPENDED,
        HOST_LOSES_POWER,
        ALL_LOSE_POWER,
        ONE_GUARD_IS_KILLED,
        IS_CUT_OFF,
        HEARS_NOBODY,
        IS_HEARD_BY_NOBODY,
        LINK_IS_CUT,
        NETWORK_IS_SLOW,
        LEADER_IS_DEPOSED,
        STREAMS_SLOWLY,
        REPLAYS_SLOWLY,
        WALL_CLOCK_IS_SET,
        DISK_IS_LOST,
        DISK_IS_RESTORED,
        PAUSE,
        SWITCHOVER,
        STARTED_BY_HAND,
        /** An operator restarts PostgreSQL in place. */
        POSTGRES_IS_RESTARTED,
        STARTED_BY_HAND_IN_A_LOOP,
        /** The volume of a stopped server is reverted to a snapshot: see {@link Disk#revertedTo}. */
        DISK_IS_REVERTED,
        /** See {@link WalLossFault}. */
        LOSES_FLUSHED_WAL,
        /** PostgreSQL answers seconds late but makes progress. Lasts four times as long as other faults. */
        POSTGRES_IS_SLOW,
        /** The guards need longer to kill PostgreSQL. Lasts four times as long as other faults. */
        GUARDS_ARE_SLOW,
        /** A firewall blocks the PostgreSQL port for 8 s longer than other faults last. */
        PORT_IS_BLOCKED,
        /** An operator makes a {@link PolicyEdit}. */
        POLICY_CHANGES,
        /** See {@link LateCommands}. */
        COMMANDS_ARRIVE_LATE,
        /** Isolates the host until shortly after the next suspicion, so that a renewal races with the promises. */
        IS_CUT_OFF_UNTIL_DOUBTED,
        /**
         * Isolates the host in the same way and also freezes its agent for the duration of the fault, so that standbys
         * could resume streaming during the suspicion.
         */
        SEEMS_LOST,
        IS_DOUBTED_FOR_NOTHING,
        REPORTS_ARE_LOST,
        CONFIRMS_LATE;

        /** Returns true if the fault is drawn only in runs with eager failover. */
        boolean isEager() {
            return compareTo(IS_CUT_OFF_UNTIL_DOUBTED) >= 0;
        }

        /** Returns true if the fault is drawn only in runs with restarts of PostgreSQL. */
        boolean isRestart() {
            return this == POSTGRES_IS_RESTARTED || this == STARTED_BY_HAND_IN_A_LOOP || this == DISK_IS_REVERTED;
        }

        /** Returns true if the fault is drawn only in runs with policy changes. */
        boolean isPolicy() {
            return this == POLICY_CHANGES || this == COMMANDS_ARRIVE_LATE;
        }

        /** Returns whether the fault is drawn only in runs with overload. */
        boolean isOverload() {
            return this == POSTGRES_IS_SLOW || this == GUARDS_ARE_SLOW;
        }

        /** Returns true if the fault must target a standby, because it is meaningless on the primary. */
        boolean targetsStandby() {
            return this == STREAMS_SLOWLY
                    || this == REPLAYS_SLOWLY
                    || this == DISK_IS_LOST
                    || this == DISK_IS_RESTORED
                    || this == CONFIRMS_LATE;
        }
    }

    /**
     * The time at which a fault starts.
     *
     * @param at nanoseconds since the start of the run
     * @param moment the kind of event to wait for after that time, if any
     * @param delay nanoseconds between that event and the fault
     */
    record When(long at, Moment moment, long delay) {
        static When at(long nanos) {
            return new When(nanos, Moment.ANY, 0);
        }

        @Override
        public String toString() {
            String time = String.format("%9.3f s", at / 1e9);
            return moment == Moment.ANY
                    ? time
                    : time + String.format(", %.3f s after the next %s", delay / 1e9, text(moment));
        }
    }

    private static String text(Enum<?> name) {
        return name.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    PolicyEdit policyEdit() {
        return List.of(PolicyEdit.values()).get(other);
    }

    /** Describes the fault as injected on the given node. */
    String at(NodeId node) {
        if (kind == Kind.POLICY_CHANGES) {
            return "an operator changes the policy: " + text(policyEdit());
        }
        return node + ": " + text(kind) + String.format(", for %.3f s", durationNanos / 1e9);
    }

    @Override
    public String toString() {
        if (kind == Kind.POLICY_CHANGES) {
            return when + "  policy changes: " + text(policyEdit());
        }
        return when + "  " + text(kind)
                + (targetsPrimary ? " the primary, or" : "") + " n" + (number + 1)
                + (kind == Kind.LINK_IS_CUT || kind == Kind.DISK_IS_RESTORED ? " and n" + (other + 1) : "")
                + String.format(", for %.3f s", durationNanos / 1e9);
    }
}
