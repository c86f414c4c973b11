package io.quorate.agent.os;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The PostgreSQL processes of one data directory, whoever started them. Zombies count as dead. Thread-safe. Methods throw {@link
 * java.io.UncheckedIOException} when the operating system does not answer: that is "not known", and never an empty result.
 */
public interface ServerProcesses {

    /**
     * The postmaster; empty when there is none. It is remembered, also for the guards: from then on it and all that works beside it are the
     * processes of this data directory, whatever has become of the directory's name.
     */
    Optional<Long> postmaster();

    /** Whether the guards have been told of the postmaster that {@link #postmaster} returned last. */
    boolean isKnownToGuards();

    /**
     * Where the server works, when that is not what the data directory's name stands for any more: the directory was renamed, removed, or
     * covered by another file system. Empty when all is well, and when nothing runs. For people; not a path that could be used.
     */
    Optional<String> displacedTo();

    /** Whether this process lives, whatever it is; a zombie does not. Cheap. */
    boolean isAlive(long pid);

    /** Every living process of the data directory, backends that outlived their postmaster included. */
    List<Long> all();

    /**
     * Sends SIGKILL to the known postmaster and its children first, then scans for other processes of the server until none is left.
     * Killing the postmaster alone would not end the writes of its sessions. An interrupt does not shorten the call, and stays set.
     *
     * @param deadline how long to go on; signals are sent at least once, also with zero
     * @return true when none is left; false when the deadline passed first
     */
    boolean endAll(Duration deadline);
}
