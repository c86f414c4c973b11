package io.quorate.agent.api.http;

import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalHistory;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The primary's WAL position, as far as this node knows it. It comes from the primary's status or from the Raft log.
 * The position in the Raft log is a second old but survives the primary, so standbys can keep serving reads after the
 * primary fails.
 */
final class PrimaryWal {
    private final Function<WalPosition, Optional<Long>> missingBytes;

    private PrimaryWal(Function<WalPosition, Optional<Long>> missingBytes) {
        this.missingBytes = missingBytes;
    }

    static PrimaryWal of(NodeSnapshot snapshot) {
        if (snapshot.state().isFollowing()) {
            return new PrimaryWal(own -> snapshot.state()
                    .sourceServer()
                    .filter(source -> snapshot.knowsLeader() && source.continues(own))
                    .map(source -> source.position().lsn().bytesSince(own.lsn())));
        }
        WalHistory history = snapshot.state().walHistory();
        // A partitioned node would compare itself with a stale position from the Raft log, and report zero lag forever.
        Stream<Optional<WalPosition>> known = snapshot.knowsLeader()
                ? Stream.of(reported(snapshot), recorded(snapshot), last(snapshot))
                : Stream.of(reported(snapshot));
        Optional<WalPosition> end = known.flatMap(Optional::stream).max(history::compare);
        return new PrimaryWal(own -> end.flatMap(last -> history.missingBytes(own, last)));
    }

    private static Optional<WalPosition> reported(NodeSnapshot snapshot) {
        return snapshot.state()
                .primary()
                .map(Promotion::holder)
                .flatMap(snapshot::statusOf)
                .filter(status -> status.role() == NodeRole.PRIMARY)
                .flatMap(status -> position(status, NodeStatus::lsn));
    }

    private static Optional<WalPosition> recorded(NodeSnapshot snapshot) {
        return snapshot.state().lease().flatMap(Lease::position);
    }

    /** Returns the last known WAL position of the previous primary, until the next one has been promoted. */
    private static Optional<WalPosition> last(NodeSnapshot snapshot) {
        return snapshot.state()
                .vacancy()
                .or(() -> snapshot.state().lease().flatMap(Lease::predecessor))
                .flatMap(Vacancy::position);
    }

    /** Returns how many bytes of WAL the node has not flushed to disk, or empty if that is unknown. */
    Optional<Long> notReceived(NodeStatus status) {
        return lagOf(position(status, NodeStatus::lsn));
    }

    /** Returns how many bytes of WAL the standby has not replayed, or empty if that is unknown. */
    Optional<Long> notReplayed(NodeStatus status) {
        return lagOf(position(status, NodeStatus::replayLsn));
    }

    private Optional<Long> lagOf(Optional<WalPosition> position) {
        return position.flatMap(missingBytes);
    }

    private static Optional<WalPosition> position(NodeStatus status, Function<NodeStatus, Optional<Lsn>> lsn) {
        return status.timeline()
                .flatMap(timeline -> lsn.apply(status).map(reached -> new WalPosition(timeline, reached)));
    }
}
