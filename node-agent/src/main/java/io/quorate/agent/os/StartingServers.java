package io.quorate.agent.os;

import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.util.List;

/**
 * Finds the PostgreSQL servers on this host that have not taken a data directory yet. A server reads its configuration
 * before it changes its working directory or writes {@code postmaster.pid}, so nothing shows which directory it will
 * use. It has taken one when it has mapped its System V shared memory segment.
 */
public final class StartingServers {
    private StartingServers() {}

    /**
     * Returns the servers that are starting now. Processes of other users are omitted, because PostgreSQL refuses a
     * data directory that another user owns.
     *
     * @throws UncheckedIOException if a process cannot be examined
     */
    public static List<Long> all() {
        return ProcessHandle.allProcesses()
                .map(ProcessHandle::pid)
                .filter(StartingServers::isStarting)
                .toList();
    }

    /** Returns true if the process is a server that has neither exited nor taken a data directory. */
    public static boolean isStarting(long pid) {
        try {
            return ProcessStatus.of(pid)
                            .filter(status -> status.isPostgres() && !status.isDead())
                            .isPresent()
                    && !DataDirectoryProcesses.isRenamed(pid)
                    && !ProcessStatus.hasSystemVSegment(pid);
        } catch (UncheckedIOException e) {
            if (e.getCause() instanceof AccessDeniedException) {
                return false;
            }
            throw e;
        }
    }
}
