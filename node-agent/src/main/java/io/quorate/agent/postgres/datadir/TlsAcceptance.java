package io.quorate.agent.postgres.datadir;

import java.util.Optional;

/**
 * Holds whether this node's server accepts TLS connections from the other nodes, so that it can be reported to them.
 * This class is thread-safe.
 */
public final class TlsAcceptance {
    private volatile Optional<Boolean> isAccepted = Optional.empty();

    /** Returns whether the server accepts TLS connections, or empty if that is not known yet. */
    public Optional<Boolean> isAccepted() {
        return isAccepted;
    }

    public void set(Optional<Boolean> answer) {
        isAccepted = answer;
    }
}
