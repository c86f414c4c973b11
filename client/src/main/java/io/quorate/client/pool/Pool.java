package io.quorate.client.pool;

import io.quorate.client.Endpoint;
import java.io.IOException;
import java.time.Duration;

/** A pool of connections, as a {@link Follower} needs it. Every call ends within seconds; a failure has words for people, and may be tried again. */
interface Pool {

    /**
     * Ends a pause that an earlier follower may have left.
     *
     * @throws ConsoleRefusal if this process will never get in
     */
    void takeOver() throws IOException;

    /** New connections go there from now on; true when they did not before. Cheap when nothing has to change. */
    boolean pointAt(Endpoint primary) throws IOException;

    /** Ends what still hangs on a former primary. Not during a pause. */
    void endFormerConnections(Endpoint primary) throws IOException, InterruptedException;

    /**
     * No transaction begins from now on. Whether it fails or not, {@link #resume} has to follow.
     *
     * @param limit after which the pause ends by itself, also where this process has died or hangs
     */
    void pause(Duration limit) throws IOException, InterruptedException;

    /** Whether the last transaction from before the pause has ended, after waiting so long for it. */
    boolean isDrained(Duration patience) throws IOException;

    /** Ends the pause, if there is one of ours. */
    void resume() throws IOException;
}
