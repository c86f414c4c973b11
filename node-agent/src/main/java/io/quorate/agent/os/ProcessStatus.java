package io.quorate.agent.os;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The fields of {@code /proc/PID/stat} that identify a process and measure its work (proc(5)).
 *
 * @param program the name of the executable, which does not change when the process changes its title
 * @param state the process state, such as R, S, D, T or Z
 * @param parent the parent's process ID; for an orphan, 1 or the ID of a subreaper
 * @param started the start time in clock ticks since boot, which together with the process ID identifies a process
 *     uniquely
 * @param cpuTicks the processor time in user and kernel mode, in clock ticks
 */
public record ProcessStatus(String program, char state, long parent, long started, long cpuTicks, long majorFaults) {
    /** The positions of the fields, counted from the state. */
    private static final int FLAGS = 6;

    private static final int MAJOR_FAULTS = 9;
    private static final int USER_TICKS = 11;
    private static final int SYSTEM_TICKS = 12;
    private static final int NICE = 16;
    private static final int STARTED = 19;
    private static final int REAL_TIME_PRIORITY = 37;

    private static final long PF_EXITING = 0x4;

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int ARGUMENT_ATTEMPTS = 10;
    private static final int READ_ATTEMPTS = 2;

    /** The longest program name in {@code /proc/PID/comm}, with its newline. */
    private static final int NAME_BYTES = 16;

    /**
     * The names of the server executable. Up to PostgreSQL 15, {@code postmaster} is installed as a link to
     * {@code postgres}.
     */
    private static final Set<String> POSTGRES_PROGRAMS = Set.of("postgres", "postmaster");

    private static final String ALLOWED_PROCESSORS = "Cpus_allowed:";

    /**
     * Returns the status of the process, or empty if the process does not exist.
     *
     * @throws UncheckedIOException if the status cannot be read, for example because the agent has run out of file
     *     descriptors
     */
    public static Optional<ProcessStatus> of(long pid) {
        return read(pid, "stat").map(stat -> parse(new String(stat, StandardCharsets.ISO_8859_1)));
    }

    /**
     * Returns false only if the process certainly runs another program than PostgreSQL. This reads and parses less than
     * {@link #of}, which matters because a failover waits for scans of all processes.
     */
    static boolean mayBePostgres(long pid) {
        byte[] name = new byte[NAME_BYTES];
        try (FileInputStream file = new FileInputStream("/proc/" + pid + "/comm")) {
            int length = file.read(name);
            return length < 1
                    || POSTGRES_PROGRAMS.contains(new String(name, 0, length - 1, StandardCharsets.ISO_8859_1));
        } catch (IOException unknown) {
            return true;
        }
    }

    /**
     * Returns the command line of the process, or the title that it has set. The list is empty for a zombie or a
     * process that has exited.
     *
     * @throws UncheckedIOException if the command line cannot be read
     */
    public static List<String> argumentsOf(long pid) {
        String line = new String(read(pid, "cmdline").orElse(new byte[0]), StandardCharsets.UTF_8);
        return line.isEmpty() ? List.of() : List.of(line.split("\0"));
    }

    /**
     * Returns the command line of a process that may be calling execve, during which its command line is briefly empty.
     * Retries for up to 10 ms while the command line is empty.
     *
     * @throws UncheckedIOException if the command line cannot be read
     */
    public static List<String> settledArgumentsOf(long pid) {
        List<String> arguments = argumentsOf(pid);
        for (int attempt = 1; arguments.isEmpty() && attempt < ARGUMENT_ATTEMPTS; attempt++) {
            LockSupport.parkNanos(RETRY_NANOS);
            arguments = argumentsOf(pid);
        }
        return arguments;
    }

    /**
     * Returns the children of a single-threaded process without scanning {@code /proc}. The list is empty if the
     * process has exited, or if the kernel was built without {@code CONFIG_PROC_CHILDREN}.
     *
     * @throws UncheckedIOException if the children cannot be read
     */
    public static List<Long> childrenOf(long pid) {
        return Arrays.stream(readText(pid, "task/" + pid + "/children").split(" "))
                .filter(word -> !word.isBlank())
                .map(Long::valueOf)
                .toList();
    }

    /**
     * Returns how many processors the process may use, and 1 if it has exited.
     *
     * @throws UncheckedIOException if the status of the process cannot be read
     */
    public static int processorsOf(long pid) {
        int allowed = readText(pid, "status")
                .lines()
                .filter(line -> line.startsWith(ALLOWED_PROCESSORS))
                .flatMapToInt(
                        line -> line.substring(ALLOWED_PROCESSORS.length()).chars())
                .map(digit -> Integer.bitCount(Math.max(0, Character.digit(digit, 16))))
                .sum();
        return Math.max(1, allowed);
    }

    /**
     * Returns true if the process has mapped a System V shared memory segment.
     *
     * @throws UncheckedIOException if its memory map cannot be read
     */
    static boolean hasSystemVSegment(long pid) {
        return readText(pid, "maps").contains(" /SYSV");
    }

    private static String readText(long pid, String name) {
        return new String(read(pid, name).orElse(new byte[0]), StandardCharsets.ISO_8859_1);
    }

    /**
     * Reads a file in {@code /proc/PID}, or returns empty if the process has exited. A process can exit between the
     * open and the read. Java reports that error (ESRCH) only through a localized message, so this method checks
     * whether the process's directory still exists.
     */
    private static Optional<byte[]> read(long pid, String name) {
        Path process = Path.of("/proc", Long.toString(pid));
        for (int attempt = 1; true; attempt++) {
            try {
                return Optional.of(Files.readAllBytes(process.resolve(name)));
            } catch (NoSuchFileException gone) {
                return Optional.empty();
            } catch (IOException e) {
                if (Files.notExists(process)) {
                    return Optional.empty();
                }
                // The process ID may have just been reused, so try once more.
                if (attempt == READ_ATTEMPTS) {
                    throw new UncheckedIOException("could not read the " + name + " file of process " + pid, e);
                }
            }
        }
    }

    /** Parses the content of a stat file. */
    public static ProcessStatus parse(String stat) {
        String[] fields = fieldsUpTo(STARTED, stat);
        return new ProcessStatus(
                stat.substring(stat.indexOf('(') + 1, endOfName(stat)),
                fields[0].charAt(0),
                Long.parseLong(fields[1]),
                Long.parseLong(fields[STARTED]),
                Long.parseLong(fields[USER_TICKS]) + Long.parseLong(fields[SYSTEM_TICKS]),
                Long.parseLong(fields[MAJOR_FAULTS]));
    }

    /** Extracts the scheduling class from a stat file. Returns empty if the process is exiting. */
    static Optional<SchedulingClass> schedulingIn(String stat) {
        String[] fields = fieldsUpTo(REAL_TIME_PRIORITY, stat);
        return (Long.parseLong(fields[FLAGS]) & PF_EXITING) != 0
                ? Optional.empty()
                : Optional.of(
                        new SchedulingClass(!fields[REAL_TIME_PRIORITY].equals("0"), Integer.parseInt(fields[NICE])));
    }

    private static String[] fieldsUpTo(int last, String stat) {
        return stat.substring(endOfName(stat) + 2).split(" ", last + 2);
    }

    /** Extracts the process state from a prefix of the stat file, which must be long enough to contain it. */
    static char stateIn(String beginning) {
        return beginning.charAt(endOfName(beginning) + 2);
    }

    /**
     * Returns the index of the parenthesis that closes the program name. The name may itself contain parentheses and
     * spaces, so this is the last one.
     */
    private static int endOfName(String stat) {
        return stat.lastIndexOf(')');
    }

    /** Returns whether the process runs the PostgreSQL server program. */
    public boolean isPostgres() {
        return POSTGRES_PROGRAMS.contains(program);
    }

    /** Returns whether the process is running or waiting for a processor. */
    public boolean isRunnable() {
        return state == 'R';
    }

    /**
     * Returns true if the process has exited but has not been reaped by its parent. In a minimal container, it may
     * never be reaped.
     */
    public boolean isDead() {
        return isDead(state);
    }

    static boolean isDead(char state) {
        return state == 'Z' || state == 'X' || state == 'x';
    }

    /**
     * Returns true if the process is known to sleep in {@code poll()} or {@code epoll_wait()}. That is how PostgreSQL waits
     * for a timer, and never for a disk.
     */
    public static boolean isPolling(long pid) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(pid), "wchan"))
                    .contains("poll");
        } catch (IOException exitedOrHidden) {
            return false;
        }
    }

    /** Returns true if the process is sleeping in the kernel or is stopped. */
    public boolean isAsleep() {
        return state == 'S' || state == 'D' || isStopped();
    }

    /** Returns true if the process was stopped by a signal or a tracer, and does not run until it is continued. */
    public boolean isStopped() {
        return state == 'T' || state == 't';
    }

    /** Returns true if the file that the process executes has been deleted or replaced. Returns false if that is unknown. */
    public static boolean isProgramDeleted(long pid) {
        try {
            return Files.readSymbolicLink(Path.of("/proc", Long.toString(pid), "exe"))
                    .toString()
                    .endsWith(" (deleted)");
        } catch (IOException exitedOrHidden) {
            return false;
        }
    }
}
