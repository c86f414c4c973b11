package io.quorate.agent.core.observation;

/** The state of the data directory. */
public enum DataDirectory {
    /** The directory is missing or empty. */
    EMPTY,
    /** The directory is a complete PostgreSQL data directory. */
    PRESENT,
    /** A clone, rewind or initdb in the directory has not finished. A server is never started on it. */
    UNFINISHED
}
