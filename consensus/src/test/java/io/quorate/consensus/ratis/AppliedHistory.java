package io.quorate.consensus.ratis;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks that the acknowledgements and the states of all nodes belong to one history. This class is thread-safe.
 *
 * <p>Nodes skip states when they install a snapshot or notify a subscriber. Each renewal therefore carries a unique
 * LSN, and the lease counts the renewals. A node that loses, repeats or moves a renewal has a wrong count afterwards.
 */
final class AppliedHistory {
    private final NavigableMap<Long, Observed> byIndex = new TreeMap<>();
    private final NavigableMap<Long, Long> lsnByAcknowledgedIndex = new TreeMap<>();
    private final Map<Long, Long> lsnByCount = new HashMap<>();
    private final Map<Long, Long> countByLsn = new HashMap<>();
    private final List<String> conflicts = new ArrayList<>();

    private record Observed(long count, long lsn, int stateHash) {}

    static ClusterCommand renewal(long lsn) {
        return new ClusterCommand.RenewLease(
                NODE_A, new Epoch(1), Optional.of(new WalPosition(new Timeline(1), new Lsn(lsn))), Optional.empty());
    }

    synchronized void observe(NodeId node, AppliedState applied) {
        Optional<Lease> lease = applied.state().lease();
        long count = lease.map(Lease::renewals).orElse(0L);
        long lsn = lease.flatMap(Lease::position)
                .map(position -> position.lsn().value())
                .orElse(0L);
        putOnce(
                byIndex,
                applied.index(),
                new Observed(count, lsn, applied.state().hashCode()),
                node + ": the state at index");
        if (lsn > 0) {
            putOnce(lsnByCount, count, lsn, node + ": the LSN of renewal");
            putOnce(countByLsn, lsn, count, node + ": the renewal count at LSN");
        }
    }

    /** Records an acknowledged renewal, and the leader's state before the next renewal is proposed to that leader. */
    synchronized void acknowledge(NodeId leader, long lsn, long index, AppliedState applied) {
        observe(leader, applied);
        putOnce(lsnByAcknowledgedIndex, index, lsn, leader + ": the LSN acknowledged at index");
    }

    synchronized int acknowledged() {
        return lsnByAcknowledgedIndex.size();
    }

    synchronized long lastAcknowledgedIndex() {
        return lsnByAcknowledgedIndex.isEmpty() ? 0 : lsnByAcknowledgedIndex.lastKey();
    }

    /** Checks that each acknowledged renewal is in all states from its index on, and in no earlier state. */
    synchronized void verify() {
        assertThat(conflicts).isEmpty();
        assertThat(byIndex.values().stream().map(Observed::count).toList())
                .as("renewal counts")
                .isSorted();
        lsnByAcknowledgedIndex.forEach((index, lsn) -> {
            long before =
                    Objects.requireNonNull(byIndex.lowerEntry(index)).getValue().count();
            long after = Objects.requireNonNull(byIndex.ceilingEntry(index))
                    .getValue()
                    .count();
            assertThat(countByLsn.get(lsn))
                    .as("the count of the renewal that was acknowledged at index %d", index)
                    .isGreaterThan(before)
                    .isLessThanOrEqualTo(after);
        });
    }

    private <V> void putOnce(Map<Long, V> values, long key, V value, String subject) {
        V known = values.putIfAbsent(key, value);
        if (known != null && !known.equals(value)) {
            conflicts.add(subject + " " + key + " is " + value + ", but was " + known + " before");
        }
    }
}
