package io.quorate.agent.fencing;

import io.quorate.agent.os.BootClock;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.SchedulingClass;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One of the two guards of a node: the process that has taken this seat last, whoever started it. Thread-safe, but for {@link
 * #start}, of which one may be under way. Methods throw {@link UncheckedIOException} when it is not known.
 */
final class GuardSeat {
    /** A guard makes five rounds in a second; it misses this many only if it cannot run, or nobody can. */
    static final Duration LONGEST_ROUND = Duration.ofSeconds(1);

    /** What a guard that was started is given until its first round. */
    static final Duration LONGEST_START = Duration.ofSeconds(3);

    /** A guard that is runnable is starved or busy. It is replaced only after this silence. */
    static final Duration LONGEST_STARVATION = Duration.ofSeconds(30);

    private static final int MOST_REPLACEMENTS = 3;
    private static final Logger LOG = LoggerFactory.getLogger(GuardSeat.class);

    private final String name;
    private final GuardProgram program;
    private final Path dataDirectory;
    private final Path leaseDirectory;
    private final BootClock clock;
    private final GuardFiles files;

    /** Accessed only under the lock of {@link Guard}. */
    private int replacements;

    private volatile @Nullable Started lastStart;
    private volatile @Nullable Recognised recognised;

    GuardSeat(
            String name,
            GuardProgram program,
            Path dataDirectory,
            Path leaseDirectory,
            BootClock clock,
            GuardFiles files) {
        this.name = name;
        this.program = program;
        this.dataDirectory = dataDirectory;
        this.leaseDirectory = leaseDirectory;
        this.clock = clock;
        this.files = files;
    }

    /** The guard here exists, is neither a zombie nor stopped, and has made a round lately. Reads a few small files. */
    boolean isAlive() {
        return files.guardPid(name).filter(this::isWorking).isPresent();
    }

    private boolean isWorking(long pid) {
        return guardStatus(pid).filter(status -> !status.isStopped()).isPresent()
                && files.lastRound(name, pid)
                        .filter(round -> clock.now().minus(round).compareTo(LONGEST_ROUND) <= 0)
                        .isPresent();
    }

    /**
     * Returns whether the guard is runnable, although its last round may be late. It may be in the middle of a fence, and a replacement
     * would get no more CPU time and would have to start again.
     */
    boolean isAtWork() {
        return files.guardPid(name)
                .filter(pid ->
                        guardStatus(pid).filter(ProcessStatus::isRunnable).isPresent())
                .flatMap(pid -> files.lastRound(name, pid))
                .filter(round -> clock.now().minus(round).compareTo(LONGEST_STARVATION) <= 0)
                .isPresent();
    }

    /**
     * Returns whether the guard either runs an earlier version of the script or lacks the priority that
     * guards get now. The other guard may win the race to restart it, so the agent tries a few times.
     */
    boolean isOutdated() {
        return replacements < MOST_REPLACEMENTS
                && livingGuard()
                        .filter(pid -> files.lastDelay(name, pid).isEmpty() || lacksPriority(pid))
                        .isPresent();
    }

    /** Replaces a guard that {@link #isOutdated}. */
    void replace() {
        replacements++;
        start();
    }

    private boolean lacksPriority(long pid) {
        try {
            return program.isRealTime() && !SchedulingClass.of(pid).isRealTime();
        } catch (IOException exited) {
            return false;
        }
    }

    Optional<FenceDelay> lastDelay() {
        return livingGuard().flatMap(pid -> files.lastDelay(name, pid));
    }

    /** The guard here exists, working or not. */
    boolean isThere() {
        return livingGuard().isPresent();
    }

    void kill() {
        livingGuard().flatMap(ProcessHandle::of).ifPresent(ProcessHandle::destroyForcibly);
    }

    /** Was started a moment ago and may still make its first round. */
    boolean isStarting() {
        Started started = lastStart;
        return started != null
                && started.process().isAlive()
                && files.lastRound(name, started.process().pid()).isEmpty()
                && System.nanoTime() - started.at() < LONGEST_START.toNanos();
    }

    /** Starts a guard here, after it has ended one that stands still. Does not wait for its first round. */
    void start() {
        livingGuard().ifPresent(this::end);
        files.forgetLastRound(name);
        Process process = program.start(dataDirectory, leaseDirectory, name);
        lastStart = new Started(process, System.nanoTime());
        LOG.atInfo().addKeyValue("seat", name).addKeyValue("pid", process.pid()).log("guard started");
    }

    /** The process that the seat's file names, if it lives and is this node's guard: the pid may be anybody's by now. */
    Optional<Long> livingGuard() {
        return files.guardPid(name).filter(pid -> guardStatus(pid).isPresent());
    }

    /** Of a living process that is this node's guard. A guard executes nothing but itself: its arguments are read once. */
    private Optional<ProcessStatus> guardStatus(long pid) {
        Optional<ProcessStatus> living = ProcessStatus.of(pid).filter(status -> !status.isDead());
        Optional<Recognised> present = living.map(status -> new Recognised(pid, status.started()));
        if (present.isEmpty() || present.get().equals(recognised)) {
            return living;
        }
        if (!GuardProgram.isRunBy(ProcessStatus.settledArgumentsOf(pid), dataDirectory, leaseDirectory, name)) {
            return Optional.empty();
        }
        recognised = present.get();
        return living;
    }

    /** A stopped guard would act late once it is continued; two in one seat do no harm. */
    private void end(long pid) {
        LOG.atWarn()
                .addKeyValue("seat", name)
                .addKeyValue("pid", pid)
                .log("replacing a guard that is stalled or outdated");
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
    }

    /** A process whose arguments have shown it to be the guard here. */
    private record Recognised(long pid, long started) {}

    private record Started(Process process, long at) {}
}
