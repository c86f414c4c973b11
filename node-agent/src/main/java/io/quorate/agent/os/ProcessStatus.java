package io.quorate.agent.os;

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
 * The part of {@code /proc/PID/stat} that tells who a process is (proc(5)).
 *
 * @param program name of the executed file, which argv's renaming leaves alone
 * @param state R, S, D, T, Z and the others
 * @param parent pid of the parent; 1, or that of a subreaper, for an orphan
 * @param started when, in ticks of the boot-time clock: together with the pid it is a process's own
 */
public record ProcessStatus(String program, char state, long parent, long started) {
    /** Counted from the first field after the name. */
    private static final int STARTED = 19;

    private static final int LAST_FIELD = STARTED + 2;

    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int LOOKS_AT_ARGUMENTS = 10;
    private static final int LOOKS_AT_FILE = 2;

    /** Up to PostgreSQL 15 the distribution also has a link with the second name. */
    private static final Set<String> POSTGRES_PROGRAMS = Set.of("postgres", "postmaster");

    private static final String ALLOWED_PROCESSORS = "Cpus_allowed:";

    /**
     * Empty when there is no such process (any more).
     *
     * @throws UncheckedIOException when it is not known, for example because the agent has no file descriptor left
     */
    public static Optional<ProcessStatus> of(long pid) {
        return read(pid, "stat").map(stat -> parse(new String(stat, StandardCharsets.ISO_8859_1)));
    }

    /**
     * What the process was started with, or has renamed itself to; no element when it is a zombie or has gone.
     *
     * @throws UncheckedIOException when it is not known
     */
    public static List<String> argumentsOf(long pid) {
        String line = new String(read(pid, "cmdline").orElse(new byte[0]), StandardCharsets.UTF_8);
        return line.isEmpty() ? List.of() : List.of(line.split("\0"));
    }

    /**
     * The same of a process that may be executing a program just now, when its arguments read as none for a moment. Waits for up to 10 ms
     * when there are none.
     *
     * @throws UncheckedIOException when it is not known
     */
    public static List<String> settledArgumentsOf(long pid) {
        List<String> arguments = argumentsOf(pid);
        for (int look = 1; arguments.isEmpty() && look < LOOKS_AT_ARGUMENTS; look++) {
            LockSupport.parkNanos(LOOK_NANOS);
            arguments = argumentsOf(pid);
        }
        return arguments;
    }

    /**
     * Returns the children of a single-threaded process without scanning {@code /proc}. The list is empty if the process has exited, or
     * if the kernel was built without {@code CONFIG_PROC_CHILDREN}.
     *
     * @throws UncheckedIOException when it is not known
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
     * @throws UncheckedIOException when it is not known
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

    private static String readText(long pid, String name) {
        return new String(read(pid, name).orElse(new byte[0]), StandardCharsets.ISO_8859_1);
    }

    /**
     * A process may go between the opening and the reading of its file. Java has no exception of its own for that (ESRCH), and tells it in
     * the system's language: so its directory is looked for.
     */
    private static Optional<byte[]> read(long pid, String name) {
        Path process = Path.of("/proc", Long.toString(pid));
        for (int look = 1; true; look++) {
            try {
                return Optional.of(Files.readAllBytes(process.resolve(name)));
            } catch (NoSuchFileException gone) {
                return Optional.empty();
            } catch (IOException e) {
                if (Files.notExists(process)) {
                    return Optional.empty();
                }
                // Its number may have become another's in that moment.
                if (look == LOOKS_AT_FILE) {
                    throw new UncheckedIOException("cannot read " + name + " of process " + pid, e);
                }
            }
        }
    }

    static ProcessStatus parse(String stat) {
        int open = stat.indexOf('(');
        int close = endOfName(stat);
        String[] rest = stat.substring(close + 2).split(" ", LAST_FIELD);
        return new ProcessStatus(
                stat.substring(open + 1, close),
                rest[0].charAt(0),
                Long.parseLong(rest[1]),
                Long.parseLong(rest[STARTED]));
    }

    /** The state in a beginning of the file that is long enough for it. */
    static char stateIn(String beginning) {
        return beginning.charAt(endOfName(beginning) + 2);
    }

    /** The name stands in parentheses and may hold any character, parentheses and blanks included: the last one closes it. */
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

    /** It has ended and waits for its parent to take note, which in a small container may take for ever. */
    public boolean isDead() {
        return isDead(state);
    }

    static boolean isDead(char state) {
        return state == 'Z' || state == 'X' || state == 'x';
    }

    /** It waits in the kernel, or was stopped there. */
    public boolean isAsleep() {
        return state == 'S' || state == 'D' || isStopped();
    }

    /** It exists and does nothing until somebody continues it. */
    public boolean isStopped() {
        return state == 'T' || state == 't';
    }
}
