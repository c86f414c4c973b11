package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The replication state of a primary.
 *
 * @param configured the synchronous set as one session read it, which does not prove that every process uses it; empty
 *     if it is unknown or was not written by the agent
 * @param standbys the standbys, ordered by node and then epoch
 * @param moves the counts with which standby names were mapped to nodes
 * @param recordEnd the end of the last inserted WAL record, which need not be flushed yet
 */
public record Replication(
        Optional<SyncSet> configured, List<StandbyProgress> standbys, MoveCounts moves, Optional<Lsn> recordEnd) {
    private static final Comparator<StandbyProgress> ORDER = Comparator.comparing(StandbyProgress::node)
            .thenComparing(StandbyProgress::epoch)
            .thenComparing(standby -> standby.flushed().map(Lsn::value).orElse(0L), Long::compareUnsigned)
            .thenComparing(StandbyProgress::isStreaming);

    /** The value for a server that is not a primary or has not been observed. */
    public static final Replication NONE = new Replication(Optional.empty(), List.of());

    public Replication(Optional<SyncSet> configured, List<StandbyProgress> standbys) {
        this(configured, standbys, MoveCounts.NONE);
    }

    public Replication(Optional<SyncSet> configured, List<StandbyProgress> standbys, MoveCounts moves) {
        this(configured, standbys, moves, Optional.empty());
    }

    public Replication {
        standbys = standbys.stream().sorted(ORDER).toList();
    }

    /**
     * Returns the standbys that have flushed all WAL up to the given position, and have reported that with the tag of
     * the given epoch.
     */
    public Set<NodeId> confirmed(Epoch epoch, Lsn lsn) {
        return standbys.stream()
                .filter(standby -> standby.epoch().equals(epoch))
                .filter(standby -> standby.flushed()
                        .filter(flushed -> !lsn.isAfter(flushed))
                        .isPresent())
                .map(StandbyProgress::node)
                .collect(Collectors.toUnmodifiableSet());
    }
}
