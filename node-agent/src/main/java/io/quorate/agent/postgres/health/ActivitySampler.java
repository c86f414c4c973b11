package io.quorate.agent.postgres.health;

import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.health.Activity.Processes;
import io.quorate.agent.postgres.health.Activity.State;
import java.math.BigInteger;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/** Reads the {@link Activity} of one postmaster. Only the constructor touches the server's disks, which may hang later. Not thread-safe. */
final class ActivitySampler implements LongFunction<Activity> {
    private static final int SIGKILL = 9;
    private static final int SIGSTOP = 19;

    private final long postmaster;
    private final ProcessSampler processes;
    private final Optional<DiskWrites> walDisk;
    private final Optional<DiskWrites> dataDisk;

    ActivitySampler(long postmaster, ServerFiles files) {
        this.postmaster = postmaster;
        this.processes = new ProcessSampler(postmaster);
        this.walDisk = DiskWrites.of(files.wal());
        this.dataDisk = DiskWrites.of(files.data());
    }

    /**
     * Samples the activity at the given time. For a device without statistics, the writes of the server's background
     * processes are used instead.
     */
    @Override
    public Activity apply(long now) {
        Processes seen = processes.sample(now);
        return new Activity(
                stateOf(postmaster),
                seen,
                walDisk.map(disk -> disk.isWriting(now)).orElse(seen.isWriting()),
                dataDisk.map(disk -> disk.isWriting(now)).orElse(seen.isWriting()));
    }

    static State stateOf(long pid) {
        return ProcessSampler.file(pid, "status").map(ActivitySampler::stateIn).orElse(State.NOT_FOUND);
    }

    /**
     * Parses {@code /proc/PID/status}. A signal takes effect only when the process is next scheduled, which can take many seconds under load,
     * so a pending SIGSTOP or SIGKILL counts as if it had been delivered.
     */
    static State stateIn(String status) {
        String state = field(status, "State:").orElse("X");
        if (state.startsWith("Z") || state.startsWith("X") || isPending(status, SIGKILL)) {
            return State.NOT_FOUND;
        }
        return state.startsWith("T") || state.startsWith("t") || isPending(status, SIGSTOP)
                ? State.STOPPED
                : State.ALIVE;
    }

    private static boolean isPending(String status, int signal) {
        return Stream.of("SigPnd:", "ShdPnd:")
                .flatMap(label -> field(status, label).stream())
                .anyMatch(mask -> new BigInteger(mask, 16).testBit(signal - 1));
    }

    private static Optional<String> field(String status, String label) {
        return status.lines()
                .filter(line -> line.startsWith(label))
                .map(line -> line.substring(label.length()).strip())
                .findFirst();
    }
}
