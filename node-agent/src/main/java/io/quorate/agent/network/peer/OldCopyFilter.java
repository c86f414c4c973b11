package io.quorate.agent.network.peer;

import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MoveCounts;
import java.util.Optional;

/** Keeps the statuses of old copies of moved nodes off the status board. This class is thread-safe. */
final class OldCopyFilter {
    private final ClusterLog log;
    private final StatusBoard board;
    private MoveCounts known;

    private OldCopyFilter(ClusterLog log, StatusBoard board) {
        this.log = log;
        this.board = board;
        this.known = MoveCounts.in(log.applied().state());
    }

    static OldCopyFilter start(ClusterLog log, StatusBoard board) {
        OldCopyFilter filter = new OldCopyFilter(log, board);
        log.subscribe(applied -> filter.forgetMoved());
        return filter;
    }

    /** Returns the moved member if the sender is an old copy of it. The name need not be valid. */
    Optional<Member> successorOf(String sender, int raftIncarnation) {
        return log.applied().state().members().values().stream()
                .filter(member -> member.id().name().equals(sender) && member.supersedes(raftIncarnation))
                .findFirst();
    }

    /** Stores the status and returns empty, or returns the moved member if the status comes from an old copy of it. */
    synchronized Optional<Member> put(NodeStatus status, int raftIncarnation) {
        forgetMoved();
        Optional<Member> successor = successorOf(status.node().name(), raftIncarnation);
        if (successor.isEmpty()) {
            board.put(status);
        }
        return successor;
    }

    /** Removes what a node reported before this agent applied its move, because either copy may have sent that. */
    private synchronized void forgetMoved() {
        MoveCounts current = MoveCounts.in(log.applied().state());
        current.counts().keySet().stream()
                .filter(node -> current.of(node) != known.of(node))
                .forEach(board::forget);
        known = current;
    }
}
