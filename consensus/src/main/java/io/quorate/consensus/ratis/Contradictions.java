package io.quorate.consensus.ratis;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.LoggedDecision;
import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;

/** Recognizes a leader whose history does not continue what this node has applied. Only a voter that has lost entries can elect one. */
final class Contradictions {
    private Contradictions() {}

    /** Returns true if no log can contain both entries, because terms never decrease along a log. */
    static boolean between(TermIndex applied, TermIndex leaders) {
        int terms = Long.signum(leaders.getTerm() - applied.getTerm());
        return applied.getIndex() >= 0 && terms != 0 && terms != Long.signum(leaders.getIndex() - applied.getIndex());
    }

    /** Returns true if a later state cannot have resulted from the applied one. The times of events identify a history. */
    static boolean between(ClusterState applied, ClusterState later) {
        List<LoggedDecision> own = applied.decisions().latest();
        List<LoggedDecision> leaders = later.decisions().latest();
        long added = later.decisions().count() - applied.decisions().count();
        if (added < 0 || applied.lastEpoch().compareTo(later.lastEpoch()) > 0) {
            return true;
        }
        return !own.isEmpty()
                && added < leaders.size()
                && own.getLast().reportedAtMs()
                        != leaders.get(leaders.size() - 1 - (int) added).reportedAtMs();
    }
}
