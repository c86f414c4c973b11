package io.quorate.agent.postgres.health;

import java.time.Duration;

/**
 * Describes the activity of a server's processes and disks, as the operating system reports it.
 *
 * @param postmaster whether the postmaster can run at all
 * @param processes what the postmaster and its children are doing
 * @param isWalDiskWriting true if the device that holds {@code pg_wal} works through its queue
 * @param isDataDiskWriting true if the device that holds the data directory works through its queue
 */
record Activity(State postmaster, Processes processes, boolean isWalDiskWriting, boolean isDataDiskWriting) {

    /** Distinguishes a process that the kernel will schedule from one that it will not. */
    enum State {
        ALIVE,
        STOPPED,
        /** The process has exited, or {@code /proc} cannot be read. Neither is evidence of progress. */
        NOT_FOUND
    }

    /**
     * Summarizes the processes of a server.
     *
     * @param isComputing a process is starved, or the processes have used a noticeable amount of CPU time
     * @param isStarved a process was runnable in two successive samples and received hardly any CPU time in between
     * @param isWriting the background processes, such as the checkpointer, write data
     * @param isAnyStopped a process was stopped by a signal or a debugger, and may hold a lock that others need
     * @param isWaitingForDisk a process is in uninterruptible sleep
     * @param isDiskWaitAdvancing such a process has woken up since the previous sample, as a long {@code fsync()} does when its pages are written
     * @param blockedFor the longest time that a process has been in uninterruptible sleep without reading, writing or computing
     */
    record Processes(
            boolean isComputing,
            boolean isStarved,
            boolean isWriting,
            boolean isAnyStopped,
            boolean isWaitingForDisk,
            boolean isDiskWaitAdvancing,
            Duration blockedFor) {
        static final Processes IDLE = new Processes(false, false, false, false, false, false, Duration.ZERO);
    }
}
