package io.quorate.agent.postgres.health;

import io.quorate.agent.postgres.access.ServerFiles;
import io.quorate.agent.postgres.health.Activity.Processes;
import io.quorate.agent.postgres.health.Activity.State;
import io.quorate.agent.process.ProcessStatus;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.LongFunction;

/** Reads the {@link Activity} of one postmaster. Only the constructor touches the server's disks, which may hang later. Not thread-safe. */
final class ActivitySampler implements LongFunction<Activity> {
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

    /** Uses the writes of the server's background processes in place of the statistics of a device that has none. */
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
        try {
            return ProcessStatus.of(pid)
                    .filter(status -> !status.isDead())
                    .map(status -> status.isStopped() ? State.STOPPED : State.ALIVE)
                    .orElse(State.NOT_FOUND);
        } catch (UncheckedIOException unknown) {
            return State.NOT_FOUND;
        }
    }
}
