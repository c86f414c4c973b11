package io.quorate.chaos.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Inspects the processes of a host through the test machine's {@code /proc}. A command in the host's container would have to compete with an
 * overloaded server for the processor, and could not measure anything in time.
 */
public final class HostProcesses {
    private static final Path PROC = Path.of("/proc");
    private static final Duration CENTISECOND = Duration.ofMillis(10);

    /** Positions in {@code /proc/PID/stat} after the command name; see proc(5), fields 3, 9 and 31. */
    private static final int STATE = 0;

    private static final int FLAGS = 6;
    private static final int PENDING_SIGNALS = 28;

    /** The kernel's {@code PF_EXITING} and {@code PF_SIGNALED}. */
    private static final long EXITING = 0x4 | 0x400;

    private static final long SIGKILL = 1 << 8;

    private final Path firstProcess;

    /** Lists the states of a process, in the order in which a killed process passes through them. */
    public enum State {
        ALIVE,
        /** SIGKILL is pending or the process is exiting, so it will not execute another instruction of its program. */
        KILLED,
        EXITED
    }

    HostProcesses(long firstPid) {
        this.firstProcess = PROC.resolve(String.valueOf(firstPid));
    }

    /** Translates process IDs of the host's container. The result lacks the processes that have exited. */
    public List<ProcessHandle> find(Set<Long> containerPids) {
        Optional<Path> namespace = namespace(firstProcess);
        if (namespace.isEmpty()) {
            throw new InfrastructureException("could not read the PID namespace of " + firstProcess);
        }
        return ProcessHandle.allProcesses()
                .filter(process -> namespace(directory(process)).equals(namespace))
                .filter(process -> status(directory(process), "NSpid")
                        .map(pids -> Long.valueOf(pids.substring(pids.lastIndexOf('\t') + 1)))
                        .filter(containerPids::contains)
                        .isPresent())
                .toList();
    }

    public static State state(ProcessHandle process) {
        return read(directory(process).resolve("stat"))
                .map(HostProcesses::state)
                .orElse(State.EXITED);
    }

    /** Interprets the content of {@code /proc/PID/stat}. */
    static State state(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        if (fields[STATE].equals("Z") || fields[STATE].equals("X")) {
            return State.EXITED;
        }
        boolean isKilled = (Long.parseLong(fields[FLAGS]) & EXITING) != 0
                || (Long.parseLong(fields[PENDING_SIGNALS]) & SIGKILL) != 0;
        return isKilled ? State.KILLED : State.ALIVE;
    }

    /** Returns the time until the lease deadline that the host's guards enforce: negative after it, and empty while the host has no deadline. */
    public Optional<Duration> timeToLeaseDeadline() {
        Optional<Long> deadline = read(firstProcess.resolve("root/run/quorate/deadline"))
                .map(line -> line.strip().split(" ", -1))
                .filter(words -> words.length > 1 && words[1].matches("\\d+"))
                .map(words -> Long.valueOf(words[1]));
        String uptime = read(PROC.resolve("uptime")).orElseThrow().split(" ", 2)[0];
        long now = Math.round(Double.parseDouble(uptime) * 100);
        return deadline.map(centiseconds -> CENTISECOND.multipliedBy(centiseconds - now));
    }

    /** Returns the processors that the host may use, in the form {@code 0-3,8}. */
    String allowedProcessors() {
        return status(firstProcess, "Cpus_allowed_list")
                .orElseThrow(() -> new InfrastructureException("could not read the processors of " + firstProcess));
    }

    private static Path directory(ProcessHandle process) {
        return PROC.resolve(String.valueOf(process.pid()));
    }

    private static Optional<String> status(Path process, String field) {
        return read(process.resolve("status")).stream()
                .flatMap(String::lines)
                .filter(line -> line.startsWith(field + ":"))
                .map(line -> line.substring(field.length() + 1).strip())
                .findFirst();
    }

    /** Returns nothing for a process that has exited or is not accessible. */
    private static Optional<Path> namespace(Path process) {
        try {
            return Optional.of(Files.readSymbolicLink(process.resolve("ns/pid")));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns nothing if the file does not exist, or its process exits while it is read. */
    private static Optional<String> read(Path file) {
        try {
            return Optional.of(Files.readString(file));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            if (Files.notExists(file)) {
                return Optional.empty();
            }
            throw new InfrastructureException("could not read " + file, e);
        }
    }
}
