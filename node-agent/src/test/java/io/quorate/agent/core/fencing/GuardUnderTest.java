package io.quorate.agent.core.fencing;

import java.time.Duration;

/** Provides a guard and a server that it can kill, for {@link LeaseGuardContract}. */
public interface GuardUnderTest {

    LeaseGuard guard();

    /** Returns the same guard as a later agent sees it. */
    LeaseGuard nextAgentsGuard();

    /** Starts a server. The test decides whether it counts as read-only. */
    void startServer();

    boolean isServerRunning();

    /** Returns true if any server started here would be read-only. */
    boolean isFenceStanding();

    /** Returns the time since boot. */
    Duration now();

    /** Lets the given time pass, and waits for at least one more check by the guard. */
    void pass(Duration time);

    /** Kills one of the two guard processes. */
    void killOne();

    /** Kills both guard processes at once. */
    void killBoth();

    void close();
}
