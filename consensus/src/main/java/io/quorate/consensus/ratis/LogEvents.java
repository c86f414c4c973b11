package io.quorate.consensus.ratis;

/**
 * Receives events from Ratis. The methods are called on Ratis threads, sometimes while Ratis holds a lock, and must not
 * block.
 */
interface LogEvents {
    /** Called when a command was applied or leadership may have changed. */
    void changed();

    /** Called when the Raft log on this node has failed permanently. */
    void died(String reason);
}
