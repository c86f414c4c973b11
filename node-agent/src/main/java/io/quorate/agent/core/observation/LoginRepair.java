package io.quorate.agent.core.observation;

/** The state of the repair of a server on which every login fails, for a cause that load cannot produce. */
public enum LoginRepair {
    /** Logins work, their failure has another cause, or the last repair was too recent. */
    NONE,
    /** The server has lost its shared memory, which a restart creates again. */
    DUE_FOR_SHARED_MEMORY,
    /** The server cannot read a system catalog, and may accept no login after a restart either. */
    DUE_FOR_CATALOG,
    /** The agent has stopped the server for a repair, and has not started it again. */
    STOPPED
}
