package io.quorate.agent.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Three servers on which a {@link ServerContract} runs. None of them is initialized at first. */
public interface ServersUnderTest extends AutoCloseable {
    /** Returns the server with index 0, 1 or 2. */
    PostgresServer server(int index);

    /** Returns the upstream configuration with which the other servers connect to the given one. */
    Upstream upstream(int index);

    /**
     * Creates a data directory like {@link PostgresServer#initialise}. An implementation may copy a prepared one
     * instead.
     */
    default void initialise(int index) {
        assertThat(server(index).initialise(ServerContract.LIMIT)).isInstanceOf(ActionResult.Done.class);
    }

    /** Starts a client's commit on this primary, and returns once the server has written the commit record. */
    Commit commit(int index);

    /** Asserts that the commit is not acknowledged, although the server has had enough time to acknowledge it. */
    void assertStaysWaiting(Commit commit);

    /**
     * Commits a write on this primary and waits for the acknowledgement. The primary must not be waiting for an
     * unavailable standby.
     */
    default void write(int index) {
        Commit commit = commit(index);
        await(commit::isAcknowledged, () -> "the commit is acknowledged");
    }

    /** Writes WAL on this primary without flushing it, and returns after the standbys have had time to receive it. */
    void writeWithoutFlush(int index);

    /**
     * Simulates a power loss on the server's host. An implementation that cannot do so kills the server's processes
     * instead.
     */
    void losePower(int index);

    /** Sets whether this standby stops replaying commits while it keeps receiving WAL. */
    void delayReplay(int index, boolean isDelayed);

    /** Makes this server's stored promise unreadable. */
    void garblePromise(int index);

    /** Waits until the condition is true, and fails with the description after a timeout. */
    void await(BooleanSupplier condition, Supplier<String> description);

    @Override
    void close() throws IOException;

    /** A commit that a client has requested. */
    interface Commit {
        /** Returns true if the commit has been acknowledged to the client. */
        boolean isAcknowledged();

        /** Returns true if the commit is visible to other sessions on this server. */
        boolean isVisible();

        /** Returns the end of the WAL at or after the time when the commit was acknowledged. */
        Lsn end();
    }
}
