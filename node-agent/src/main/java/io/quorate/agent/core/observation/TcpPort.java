package io.quorate.agent.core.observation;

/** Describes the TCP port of a server that is in recovery. */
public enum TcpPort {
    /** The server listens, or is not in recovery. */
    OPEN,
    /** The server listens, and has been rejecting clients for so long that it keeps them from the primary. */
    BLOCKING,
    /** The server was started with only its Unix sockets. */
    CLOSED
}
