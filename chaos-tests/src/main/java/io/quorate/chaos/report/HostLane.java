package io.quorate.chaos.report;

import io.quorate.chaos.check.TimeInterval;
import java.util.List;
import java.util.OptionalLong;

/**
 * The roles of one host during a run, for the timeline picture. Times are nanoseconds since the run began.
 *
 * @param leases the intervals in which the host held a valid lease, by its own clock
 */
public record HostLane(String host, List<RoleSpan> roles, List<TimeInterval> leases, List<Fence> fences) {
    public HostLane {
        roles = List.copyOf(roles);
        leases = List.copyOf(leases);
        fences = List.copyOf(fences);
    }

    /** The role of a host. */
    public enum Role {
        PRIMARY,
        STANDBY,
        WITNESS,
        DOWN,
        /** The role could not be determined. */
        UNKNOWN
    }

    /**
     * An interval in which the host had one role.
     *
     * @param epoch the epoch; empty if it is unknown or does not apply
     */
    public record RoleSpan(TimeInterval when, Role role, OptionalLong epoch) {}

    /** A moment at which PostgreSQL was killed, or prevented from serving, because the host had no valid lease. */
    public record Fence(long time, String what) {}
}
