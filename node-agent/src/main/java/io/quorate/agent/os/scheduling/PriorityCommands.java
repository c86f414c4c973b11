package io.quorate.agent.os.scheduling;

import io.quorate.agent.os.NormalPriority;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.SchedulingClass;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Changes scheduling priorities with the programs of util-linux, because Java has no API for them. */
final class PriorityCommands {
    /** The guards preempt the agent, so that a busy agent cannot delay the fence. */
    private static final String GUARD_PRIORITY = "2";

    private static final String AGENT_PRIORITY = "1";
    private static final String LOWEST_NICE = "19";
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final int MAX_PASSES = 5;

    private PriorityCommands() {}

    /** Checks that this process may start real-time programs, and that it can start others without that priority. */
    static void requireRealTime() throws IOException, InterruptedException {
        run(concat(List.of("chrt", "--rr", GUARD_PRIORITY), concat(NormalPriority.reset(), List.of("true"))));
    }

    /** Returns the prefix for a guard. The guard also starts if the kernel refuses the priority. */
    static List<String> realTimeGuard() {
        return concat(
                List.of("/bin/sh", "-c", "chrt --rr --pid " + GUARD_PRIORITY + " $$; exec \"$@\"", "sh"),
                NormalPriority.dropCapability());
    }

    /** Returns the prefix that enters a control group. The program also starts if that fails, and the agent then reports it. */
    static List<String> enter(Path group) {
        return List.of("/bin/sh", "-c", "echo $$ >\"$0/cgroup.procs\"; exec \"$@\"", group.toString());
    }

    static List<String> lowestPriority() {
        return List.of("nice", "-n", LOWEST_NICE);
    }

    /**
     * Gives the processes the lowest priority. The exit status of renice is ignored, because it also fails for a
     * process that has exited; the caller checks the result in {@code /proc} instead.
     */
    static void lowerPriority(List<Long> pids) throws IOException, InterruptedException {
        List<String> numbers = pids.stream().map(String::valueOf).toList();
        var _ = new Programs().run(concat(List.of("renice", LOWEST_NICE, "-p"), numbers), Map.of(), LIMIT);
    }

    /**
     * Gives all threads of this process a real-time priority. One starved thread would delay all others at a safepoint. New threads
     * inherit the priority, and a thread that started or ended during a pass causes another pass.
     */
    static void makeAgentRealTime() throws IOException, InterruptedException {
        String self = Long.toString(ProcessHandle.current().pid());
        ProgramRun last;
        int passes = 0;
        do {
            last = new Programs()
                    .run(List.of("chrt", "--all-tasks", "--rr", "--pid", AGENT_PRIORITY, self), Map.of(), LIMIT);
            if (SchedulingClass.areOwnThreadsRealTime()) {
                return;
            }
        } while (++passes < MAX_PASSES);
        throw new IOException("chrt " + last.summary());
    }

    private static void run(List<String> command) throws IOException, InterruptedException {
        ProgramRun run = new Programs().run(command, Map.of(), LIMIT);
        if (!run.isSuccess()) {
            throw new IOException(
                    run.output().isBlank() ? run.summary() : run.output().strip());
        }
    }

    static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
