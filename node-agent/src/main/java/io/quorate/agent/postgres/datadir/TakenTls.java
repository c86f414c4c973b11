package io.quorate.agent.postgres.datadir;

import java.util.Optional;

/** Whether the other nodes get into this node's server by TLS, for them to know. Thread-safe. */
public final class TakenTls {
    private volatile Optional<Boolean> isSo = Optional.empty();

    /** Empty while it is not known. */
    public Optional<Boolean> isSo() {
        return isSo;
    }

    public void told(Optional<Boolean> answer) {
        isSo = answer;
    }
}
