package io.quorate.agent.core.fencing;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.StandInServer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Finds the guards of a lease directory by their command lines, whether or not they hold a seat. */
public final class GuardProcesses {
    private static final Set<String> FENCE_PROGRAMS = Set.of("mkdir", "rm");

    private GuardProcesses() {}

    /** Returns the live guards, excluding their forked children. */
    static Set<Long> living(Path lease) {
        return all(lease).stream().filter(GuardFixture::isLeaderOfSession).collect(Collectors.toSet());
    }

    /**
     * Kills the guards and any process that they were starting. A guard that is only dismissed writes to the lease
     * directory for another round, which would interfere with removing it.
     */
    public static void killAll(Path lease) {
        StandInServer.awaitTrue("the exit of all guards of " + lease, () -> {
            Set<Long> left = all(lease);
            left.forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
            return left.isEmpty();
        });
    }

    /**
     * Returns true for a program that a guard started to raise the fence. It outlives the guard briefly, and writes to
     * the data directory next to the lease directory.
     */
    private static boolean raisesFence(long pid, Path lease) {
        List<String> arguments = ProcessStatus.argumentsOf(pid);
        String beside = lease.resolveSibling("").toString();
        return !arguments.isEmpty()
                && FENCE_PROGRAMS.contains(arguments.get(0))
                && arguments.stream().anyMatch(argument -> argument.startsWith(beside));
    }

    private static Set<Long> all(Path lease) {
        // A guard re-executes itself after its first round.
        Predicate<Long> isOfLease = pid -> (GuardFixture.isLeaderOfSession(pid)
                        ? ProcessStatus.settledArgumentsOf(pid)
                        : ProcessStatus.argumentsOf(pid))
                .contains(lease.toString());
        return ProcessHandle.allProcesses()
                .map(ProcessHandle::pid)
                .filter(isOfLease.or(pid -> raisesFence(pid, lease)))
                .collect(Collectors.toSet());
    }
}
