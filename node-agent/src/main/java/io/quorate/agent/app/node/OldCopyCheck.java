package io.quorate.agent.app.node;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Determines whether this agent is an old copy of a node that has moved. The agent learns that from its own Raft log or from
 * the response to a status report. Safety does not depend on either, because the other nodes ignore an old copy. This class is
 * thread-safe.
 */
public final class OldCopyCheck {
    private final NodeId self;
    private final String ownAddress;
    private final int raftIncarnation;
    private final CompletableFuture<String> reportedAddress = new CompletableFuture<>();

    public OldCopyCheck(NodeId self, String ownAddress, int raftIncarnation) {
        this.ownAddress = ownAddress;
        this.self = self;
        this.raftIncarnation = raftIncarnation;
    }

    /** Records a peer's response that the node now has the given API address. */
    public void onMoved(String address) {
        reportedAddress.complete(address);
    }

    /** Returns a future that completes when a peer has reported a move, or else after the timeout. */
    public CompletableFuture<?> reportOrTimeout(Duration timeout) {
        return reportedAddress.copy().completeOnTimeout("", timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Returns the reason why this agent must exit, or empty if it is not known to be an old copy. */
    public Optional<String> exitReason(ClusterState state) {
        return Optional.ofNullable(state.members().get(self))
                .filter(member -> member.supersedes(raftIncarnation))
                .map(Member::apiAddress)
                .or(() -> Optional.ofNullable(reportedAddress.getNow(null)))
                .map(
                        address -> address.equals(ownAddress)
                                ? "the cluster has replaced this Raft identity of " + self
                                        + ". After a move, run the join command that 'clusterctl member move' printed. If this machine was reverted, move the Raft directory away, run 'clusterctl member replace "
                                        + self + "', and run the join command that it prints"
                                : "node " + self + " has moved to " + address
                                        + ": if that is this machine, run the join command that 'clusterctl member move' printed; otherwise disable this agent");
    }
}
