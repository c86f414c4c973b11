package io.quorate.deploy.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Finds the guard processes of one node by their command-line arguments.
 *
 * @param lease the directory with the deadline file that the guards read
 */
public record GuardProcesses(Path lease) {
    private static final String PROGRAM = "/guard.sh";

    /** Returns the current time on the guards' clock, which is the time since boot, including suspend. */
    public static Duration now() throws IOException {
        String uptime = Files.readString(Path.of("/proc/uptime"));
        return Duration.ofMillis(Math.round(Double.parseDouble(uptime.split(" ", 2)[0]) * 1000));
    }

    /** Returns the time on the guards' clock at which they kill the server, or zero if no deadline is set. */
    public Duration deadline() throws IOException {
        String value = Files.readString(lease.resolve("deadline")).strip().split(" ", 2)[1];
        return value.chars().allMatch(Character::isDigit)
                ? Duration.ofMillis(10 * Long.parseLong(value))
                : Duration.ZERO;
    }

    /** Returns the PIDs of the guards. There are two unless a test has interfered with them. */
    public List<Long> pids() {
        List<Long> all = NodeProcesses.matching(process -> {
            List<String> arguments = List.of(NodeProcesses.commandLine(process).split("\0"));
            return arguments.contains(lease.toString())
                    && arguments.stream().anyMatch(argument -> argument.endsWith(PROGRAM));
        });
        return all.stream().filter(pid -> !isFork(pid)).toList();
    }

    /**
     * Returns true if the process is a subshell, which briefly has the same command line as its parent. A guard started
     * by the other guard has a different number in its arguments.
     */
    private static boolean isFork(long pid) {
        String own = NodeProcesses.commandLine(pid);
        return ProcessHandle.of(pid)
                .flatMap(ProcessHandle::parent)
                .filter(parent -> NodeProcesses.commandLine(parent.pid()).equals(own))
                .isPresent();
    }
}
