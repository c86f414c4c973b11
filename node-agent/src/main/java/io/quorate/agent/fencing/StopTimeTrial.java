package io.quorate.agent.fencing;

import io.quorate.agent.os.BootClock;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LastServer;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Measures how long the guard needs to kill a server. It runs the real guard script, in a separate lease directory,
 * against dummy processes that resemble those of PostgreSQL. A measurement takes 1 to 2 s, mostly waiting. If the agent
 * is killed meanwhile, the remaining processes exit within a minute.
 */
final class StopTimeTrial {
    static final int STAND_INS = 20;

    private static final String SEAT = "trial";
    private static final int RUNS = 3;
    private static final long LOOK_MILLIS = 5;
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(5);
    private static final Duration LONGEST_LEAVING = Duration.ofMillis(500);

    /**
     * How far in the future the test deadline is set, so that the guard has read it before it is due, as with a real
     * lease.
     */
    private static final Duration AHEAD = Duration.ofMillis(300);

    /** The resolution of the start and end times of a run. Both are rounded down. */
    private static final Duration RESOLUTION = Duration.ofMillis(10);

    /**
     * The script that simulates a server. It reports the exit time itself, because the JVM notices an exit late on a
     * busy machine. Dummy processes that are not killed exit on their own.
     */
    private static final String SERVER = """
            cd "$1/data" || exit 1
            {
                left=%s
                while [ $left -gt 1 ]; do
                    "$1/postgres" 15 &
                    left=$((left - 1))
                done
                exec "$1/postgres" 15
            } | read -r nothing
            read -r uptime idle </proc/uptime
            echo "$uptime"
            """.formatted(STAND_INS);

    private final GuardProgram program;
    private final Path directory;
    private final BootClock clock;
    private final BootId boot;
    private final GuardFiles files;

    /**
     * Creates a measurement.
     *
     * @param directory a directory that only this measurement uses; any leftovers of an earlier one are removed
     */
    StopTimeTrial(GuardProgram program, Path directory, BootClock clock, BootId boot) {
        this.program = program;
        this.directory = directory;
        this.clock = clock;
        this.boot = boot;
        this.files = new GuardFiles(directory.resolve("lease"), boot);
    }

    /**
     * Returns, for each run, the time from the deadline until all dummy processes had exited.
     *
     * @throws IOException if the measurement failed; the message is meant for the operator
     * @throws UncheckedIOException if the measurement failed because a file could not be read or written
     */
    List<Duration> run() throws IOException, InterruptedException {
        clear();
        files.createDirectory();
        Path data = Files.createDirectory(directory.resolve("data"));
        // The dummy processes take their name from this link.
        Files.createSymbolicLink(directory.resolve("postgres"), sleep());
        files.writeOrder(GuardFiles.NO_LEASE);
        Process guard = program.start(data, directory.resolve("lease"), SEAT);
        try {
            List<Duration> runs = new ArrayList<>();
            for (int i = 0; i < RUNS; i++) {
                awaitRest(guard);
                runs.add(endStandIns(data));
            }
            return runs;
        } finally {
            dismiss(guard);
            clear();
        }
    }

    /**
     * Waits until the guard is idle. A guard that is still searching for processes of the last run would kill those of
     * the next run.
     */
    private void awaitRest(Process guard) throws IOException, InterruptedException {
        files.writeOrder(GuardFiles.NO_LEASE);
        Duration ordered = clock.now();
        BooleanSupplier hasSeenIt = () -> files.lastRound(SEAT, guard.pid())
                .filter(round -> round.compareTo(ordered) > 0)
                .isPresent();
        awaitReady(guard, hasSeenIt, "the guard");
    }

    private Duration endStandIns(Path data) throws IOException, InterruptedException {
        Process server = new ProcessBuilder("sh", "-c", SERVER, "sh", directory.toString())
                .redirectInput(new File("/dev/null"))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        DataDirectoryProcesses processes =
                new DataDirectoryProcesses(data, LastServer.in(directory.resolve("lease"), boot), () -> false);
        try (BufferedReader answer = server.inputReader(StandardCharsets.US_ASCII)) {
            awaitReady(server, () -> processes.all().size() == STAND_INS, "the dummy PostgreSQL server");
            // Records the postmaster, so that the guard takes the same path as with a real server.
            awaitReady(server, () -> processes.postmaster().isPresent(), "the dummy postmaster");
            long ticks = clock.now().plus(AHEAD).toMillis() / RESOLUTION.toMillis();
            Duration deadline = RESOLUTION.multipliedBy(ticks);
            files.writeOrder(GuardFiles.valueOf(deadline));
            return bootTime(answer.readLine()).minus(deadline).plus(RESOLUTION);
        } finally {
            server.destroyForcibly();
            processes.endAll(LONGEST_LEAVING);
        }
    }

    private static Duration bootTime(String line) throws IOException {
        if (line == null || !line.matches("[0-9]{1,12}\\.[0-9]{2}")) {
            throw new IOException("the dummy PostgreSQL server did not report its exit time");
        }
        return RESOLUTION.multipliedBy(Long.parseLong(line.replace(".", "")));
    }

    private static void awaitReady(Process process, BooleanSupplier condition, String what)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (!process.isAlive() || System.nanoTime() - start > LONGEST_WAIT.toNanos()) {
                throw new IOException(what + " was not ready within " + LONGEST_WAIT.toSeconds() + " s");
            }
            Thread.sleep(LOOK_MILLIS);
        }
    }

    private void dismiss(Process guard) {
        boolean hasLeft = false;
        try {
            files.writeOrder(GuardFiles.STOP);
            hasLeft = guard.waitFor(LONGEST_LEAVING.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        } finally {
            if (!hasLeft) {
                guard.destroyForcibly();
            }
        }
    }

    private static Path sleep() throws IOException {
        return Stream.of("/bin/sleep", "/usr/bin/sleep")
                .map(Path::of)
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new IOException("neither /bin/sleep nor /usr/bin/sleep exists"));
    }

    private void clear() throws IOException {
        if (Files.notExists(directory)) {
            return;
        }
        try (Stream<Path> content = Files.walk(directory)) {
            for (Path path : content.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        }
    }
}
