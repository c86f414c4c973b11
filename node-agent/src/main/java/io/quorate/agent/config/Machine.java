package io.quorate.agent.config;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** The operating system queries that the start checks need. */
interface Machine {

    /** Returns the user ID of this process; 0 is root. */
    int processUid();

    int ownerOf(Path path) throws IOException;

    /** Returns true if this process may create entries in the given existing directory. */
    boolean isWritable(Path directory);

    /**
     * Returns the reason why the agent could not listen on the address now, as a short phrase, or empty if it could.
     */
    Optional<String> whyNotListenable(Address address);

    /** Returns true if a process with this ID exists. */
    boolean isAlive(long pid);

    /**
     * Returns true if the PostgreSQL server that an agent last recorded in this lease directory is still running, even
     * if its data directory has been moved.
     */
    boolean isLastServerRunning(Path leaseDirectory);
}
