package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The WAL that one node has lost, and the evidence of that loss. The evidence is derived from the simulated world and not
 * by the agent's code, so that a missing check does not also remove the expectation.
 */
final class ShortenedWal {
    final Host host;
    final Incarnation incarnation;
    final Wal kept;

    private final World world;
    private final List<Wal> lost;
    private final Optional<SimAgent> agent;
    private final Optional<FlushedWal> recordInMemory;
    private final Optional<FlushedWal> durableRecord;

    /** The servers that have responded whenever this node could have asked them. */
    private final List<SimPostgres> reachable;

    ShortenedWal(World world, Host host, Wal before) {
        Disk disk = host.postgres().disk;
        this.world = world;
        this.host = host;
        this.incarnation = disk.incarnation.orElseThrow();
        this.kept = disk.wal;
        this.lost = before.beyond(kept);
        this.agent = host.agent();
        this.recordInMemory = agent.flatMap(SimAgent::flushRecord);
        this.durableRecord = disk.flushRecord;
        this.reachable = new ArrayList<>(world.others(host.id()));
    }

    boolean includes(Wal record) {
        return lost.contains(record);
    }

    boolean includes(WalPosition position) {
        return lost.stream().anyMatch(record -> record.end().equals(position));
    }

    boolean isPartlyOn(SimPostgres server) {
        return lost.get(0).isPrefixOf(server.disk.wal);
    }

    void forgetUnreachable() {
        if (host.postgres().isRunning()) {
            reachable.removeIf(other -> !other.respondsTo(host.postgres()) || !includes(other.disk.flushedWal()));
        }
    }

    boolean isInOwnRecord() {
        return ownRecord().filter(record -> includes(record.position())).isPresent();
    }

    /** Returns true if a reachable synchronous standby has missing WAL that this node wrote on the latest timeline. */
    boolean isOnReachableStandby() {
        return reachable.stream()
                .filter(other -> world.newest().isReliedOn(other.node))
                .map(other -> other.disk.flushedWal().end())
                .filter(end -> world.newest().walHistory().newest().equals(Optional.of(end.timeline())))
                .anyMatch(this::wasWrittenAsPrimary);
    }

    /** Returns true if the position is lost, and the flush record or the Raft log shows that this incarnation wrote it. */
    boolean wasWrittenAsPrimary(WalPosition position) {
        ClusterState state = host.raft().applied().state();
        Optional<Epoch> established = state.sync()
                .filter(sync -> sync.incarnation().equals(incarnation))
                .map(SyncReplication::epoch);
        Optional<Timeline> recorded = ownRecord().flatMap(FlushedWal::ownTimeline);
        return includes(position)
                && state.walHistory()
                        .promotionTo(position.timeline())
                        .filter(promotion -> established.equals(Optional.of(promotion.epoch()))
                                || recorded.equals(Optional.of(promotion.timeline())))
                        .isPresent();
    }

    private Optional<FlushedWal> ownRecord() {
        return (agent.isPresent() && agent.equals(host.agent()) ? recordInMemory : durableRecord)
                .filter(record -> record.incarnation().equals(incarnation));
    }
}
