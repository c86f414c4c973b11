package io.quorate.agent.os.scheduling;

import java.util.Optional;

/**
 * How a process is protected from the CPU load of PostgreSQL's sessions.
 *
 * @param method empty if the process is not protected
 * @param sessionWeight the CPU share of one session relative to that of the process; 0 if the number of sessions does not matter
 */
public record Protection(Optional<ProtectionMethod> method, double sessionWeight) {
    /** Every session gets as much CPU time as the process. */
    public static final Protection NONE = new Protection(Optional.empty(), 1);
}
