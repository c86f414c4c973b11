package io.quorate.agent.core.server;

import java.time.Duration;

/** Probes the PostgreSQL port of another node. It blocks, and may be called from any thread. */
public interface PortProber {
    Result probe(Upstream server, Duration limit);

    /** The outcome of one probe. */
    enum Result {
        /** PostgreSQL has replied, possibly with an error. */
        REPLIED,
        /** The connection was refused, closed without a reply, or not established in time. */
        FAILED,
        /** The host name could not be resolved, or the server was too slow to reply on an established connection. */
        UNKNOWN
    }
}
