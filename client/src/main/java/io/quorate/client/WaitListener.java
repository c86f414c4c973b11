package io.quorate.client;

/** Learns what a client is waiting for, so that a program can show it to its user. */
public interface WaitListener {
    /**
     * Reports the start of a wait. Several waits can overlap.
     *
     * @param reason a sentence that says what has not happened yet
     * @return the action that reports the end of the wait; it may be run more than once, and on any thread
     */
    Runnable begin(String reason);
}
