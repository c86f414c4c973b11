package io.quorate.agent.postgres.datadir;

import java.util.Optional;

/**
 * Holds whether this node's server accepts TLS connections from the other nodes, so that it can be reported to them.
 * This class is thread-safe.
 */
public final class TakenTls {
    private volatile Optional<Boolean> isSo = Optional.empty();

    /** Returns whether the server accepts TLS connections, or empty if that is not known yet. */
    public Optional<Boolean> isSo() {
        return isSo;
    }

    public void told(Optional<Boolean> answer) {
        isSo = answer;
    }
}
