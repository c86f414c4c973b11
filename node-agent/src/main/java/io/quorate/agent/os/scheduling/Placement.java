package io.quorate.agent.os.scheduling;

import io.quorate.agent.os.SchedulingClass;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The scheduling class and control group of a process.
 *
 * @param group see {@link ControlGroups#schedulingGroupOf}
 */
record Placement(SchedulingClass scheduling, Optional<Path> group) {
    /** Each step of the nice value changes the weight by this factor (sched(7)). */
    private static final double NICE_STEP = 1.25;

    /** The smallest difference of nice values that counts as protection: one session then weighs less than 2 % of a guard. */
    private static final int LEAST_NICE_GAP = 19;

    /** Returns how this process is protected from the sessions of a server. */
    Protection against(Placement server) {
        if (server.scheduling.isRealTime()) {
            return Protection.NONE;
        }
        if (scheduling.isRealTime()) {
            return new Protection(Optional.of(ProtectionMethod.REALTIME), 0);
        }
        if (server.group.isEmpty()) {
            return Protection.NONE;
        }
        if (group.filter(own -> own.startsWith(server.group.get())).isEmpty()) {
            return new Protection(Optional.of(ProtectionMethod.CGROUP), 0);
        }
        if (!group.equals(server.group)) {
            // This process is in a subgroup, which competes with every single session.
            return Protection.NONE;
        }
        int gap = server.scheduling.nice() - scheduling.nice();
        return new Protection(
                gap >= LEAST_NICE_GAP ? Optional.of(ProtectionMethod.NICE) : Optional.empty(),
                Math.pow(NICE_STEP, -gap));
    }
}
