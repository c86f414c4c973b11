package io.quorate.agent.fencing;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.StandInServer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The guards of a lease directory, found by their arguments, whether they hold a seat or not. */
public final class GuardProcesses {
    private static final Set<String> FENCE_PROGRAMS = Set.of("mkdir", "rm");

    private GuardProcesses() {}

    /** Those that live, their forked children not counted. */
    static Set<Long> living(Path lease) {
        return all(lease).stream().filter(GuardScene::isLeaderOfSession).collect(Collectors.toSet());
    }

    /**
     * Kills them, and whatever they were about to start. A guard that was only dismissed writes into the lease directory for another
     * round, which is too long for whoever removes it next.
     */
    public static void end(Path lease) {
        StandInServer.awaitTrue("the end of all guards of " + lease, () -> {
            Set<Long> left = all(lease);
            left.forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
            return left.isEmpty();
        });
    }

    /** A program that a guard has run for the fence outlives it for a moment, and writes into the data directory beside the lease. */
    private static boolean raisesFence(long pid, Path lease) {
        List<String> arguments = ProcessStatus.argumentsOf(pid);
        String beside = lease.resolveSibling("").toString();
        return !arguments.isEmpty()
                && FENCE_PROGRAMS.contains(arguments.get(0))
                && arguments.stream().anyMatch(argument -> argument.startsWith(beside));
    }

    private static Set<Long> all(Path lease) {
        // A guard executes itself anew after its first round.
        Predicate<Long> isOfLease = pid -> (GuardScene.isLeaderOfSession(pid)
                        ? ProcessStatus.settledArgumentsOf(pid)
                        : ProcessStatus.argumentsOf(pid))
                .contains(lease.toString());
        return ProcessHandle.allProcesses()
                .map(ProcessHandle::pid)
                .filter(isOfLease.or(pid -> raisesFence(pid, lease)))
                .collect(Collectors.toSet());
    }
}
