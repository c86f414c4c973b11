package io.quorate.consensus.ratis;

import io.quorate.consensus.log.AppliedState;

/**
 * The result of reading one node's Raft log from disk up to its last entry.
 *
 * @param term the term of the last entry; 0 for an empty log
 * @param index the index of the last entry of any type; 0 for an empty log
 * @param applied the state after applying all stored commands, whether or not they were committed
 */
public record StoredLog(long term, long index, AppliedState applied) {
    /**
     * Returns true if this log is more up-to-date than one with the given last term and index, by the rule with which
     * Raft compares candidates.
     */
    public boolean isAheadOf(long otherTerm, long otherIndex) {
        return term != otherTerm ? term > otherTerm : index > otherIndex;
    }
}
