package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A modelled PostgreSQL server that is or is becoming the primary. It acknowledges commits only according to the
 * configuration that each of its processes has read.
 */
final class SyncHistoryServer {
    /** The progress of the promotion. */
    enum Phase {
        GRANTED,
        RENEWED,
        RESERVED,
        PROMOTED,
        REPORTED
    }

    /** A write whose session is waiting for its acknowledgement. */
    private record Waiting(int position, SyncHistoryNode.Entry entry) {}

    final SyncHistoryNode node;
    final long epoch;
    final Incarnation incarnation;
    Phase phase;
    long timeline;
    int forkedAt;
    long parentTimeline;

    SyncSet configured = SyncSet.BLOCKED;
    boolean isVerified = true;
    boolean isApplying;
    boolean isAdmitted;
    /** A command whose outcome this agent does not know. */
    Optional<ClusterCommand> unsettled = Optional.empty();
    /** Whether a previous agent may have left a command in flight. */
    boolean mayHavePendingRecord;

    Optional<SyncHistory.Envelope> outstanding = Optional.empty();

    private final Map<NodeId, SyncSet> walsenders = new TreeMap<>();
    private final Map<NodeId, Integer> flushed = new TreeMap<>();
    private final List<Waiting> waiting = new ArrayList<>();
    private final Consumer<SyncHistoryNode.Entry> acknowledged;
    private SyncSet postmaster = SyncSet.BLOCKED;
    private boolean checkpointerWaits = true;
    private int inEffectSince;
    private final Map<NodeId, Incarnation> verifiedIncarnations = new TreeMap<>();

    /**
     * Creates the server.
     *
     * @param settles whether to assume a restart in place, after which a command for the previous server may still be
     *     applied
     */
    SyncHistoryServer(
            SyncHistoryNode node,
            long epoch,
            Phase phase,
            Consumer<SyncHistoryNode.Entry> acknowledged,
            boolean settles) {
        this.mayHavePendingRecord = settles;
        this.node = node;
        this.epoch = epoch;
        this.incarnation = node.incarnation;
        this.phase = phase;
        this.acknowledged = acknowledged;
    }

    boolean isRunning() {
        return phase.compareTo(Phase.PROMOTED) >= 0;
    }

    /** Completes the promotion. The recovered WAL, including the end-of-recovery record, must then be confirmed. */
    void promoted() {
        parentTimeline = node.timeline();
        forkedAt = node.wal.size();
        node.wal.add(new SyncHistoryNode.Entry(timeline, 0));
        inEffectSince = node.wal.size();
        phase = Phase.PROMOTED;
    }

    void connect(NodeId standby) {
        walsenders.put(standby, postmaster);
        flushed.remove(standby);
    }

    void disconnect(NodeId standby) {
        walsenders.remove(standby);
        flushed.remove(standby);
    }

    boolean isConnected(NodeId standby) {
        return walsenders.containsKey(standby);
    }

    void write(SyncHistoryNode.Entry entry) {
        node.wal.add(entry);
        if (checkpointerWaits) {
            waiting.add(new Waiting(node.wal.size(), entry));
        } else {
            acknowledged.accept(entry);
        }
    }

    /**
     * Handles a standby's report of its flush position. Its own WAL sender decides whether that releases any waiting
     * commits.
     */
    void flushed(NodeId standby, int position) {
        flushed.put(standby, position);
        SyncSet own = walsenders.get(standby);
        if (own == null || !own.standbys().contains(standby)) {
            return;
        }
        List<Integer> listed = new ArrayList<>();
        walsenders.forEach((other, set) -> {
            if (set.standbys().contains(other) && flushed.containsKey(other)) {
                listed.add(flushed.get(other));
            }
        });
        if (listed.size() >= own.acknowledgements()) {
            listed.sort(Collections.reverseOrder());
            release(listed.get(own.acknowledgements() - 1));
        }
    }

    private void release(int position) {
        for (Iterator<Waiting> each = waiting.iterator(); each.hasNext(); ) {
            Waiting next = each.next();
            if (next.position() <= position) {
                each.remove();
                acknowledged.accept(next.entry());
            }
        }
    }

    void beginApply(SyncSet set) {
        configured = set;
        isVerified = false;
        isApplying = true;
    }

    /** Lets one more process read the configuration file. The last step is the verification. */
    void continueApply(Random random, Map<NodeId, Incarnation> incarnations) {
        if (!isApplying) {
            return;
        }
        if (!postmaster.equals(configured)) {
            postmaster = configured;
            return;
        }
        List<NodeId> behind = new ArrayList<>();
        walsenders.forEach((standby, set) -> {
            if (!set.equals(configured)) {
                behind.add(standby);
            }
        });
        boolean checkpointerIsBehind = checkpointerWaits == configured.isAsynchronous();
        if (checkpointerIsBehind && (behind.isEmpty() || random.nextInt(3) == 0)) {
            checkpointerWaits = !configured.isAsynchronous();
            if (!checkpointerWaits) {
                release(Integer.MAX_VALUE);
            }
        } else if (!behind.isEmpty()) {
            walsenders.put(behind.get(random.nextInt(behind.size())), configured);
        } else {
            isVerified = true;
            isApplying = false;
            inEffectSince = node.wal.size();
            verifiedIncarnations.clear();
            verifiedIncarnations.putAll(incarnations);
        }
    }

    /** Returns true if the set is in effect and no listed standby has changed its data directory since. */
    boolean isVerifiedFor(Map<NodeId, Incarnation> incarnations) {
        return isVerified
                && configured.standbys().stream()
                        .allMatch(standby ->
                                Objects.equals(verifiedIncarnations.get(standby), incarnations.get(standby)));
    }

    /**
     * Simulates an agent restart. The new agent knows the written set, but no verification and no command in flight.
     */
    void agentRestarted(boolean applyGoesOn, boolean settles) {
        isVerified = false;
        isApplying &= applyGoesOn;
        outstanding = Optional.empty();
        unsettled = Optional.empty();
        mayHavePendingRecord = settles;
    }

    boolean hasConfirmed(NodeId standby) {
        return flushed.getOrDefault(standby, 0) >= inEffectSince;
    }

    ClusterCommand recordOf(SyncStep.Record record, SyncView view, long revision) {
        return new ClusterCommand.RecordSync(
                node.id, view.epoch(), record.members(), record.promises(), view.configured(), revision);
    }

    ClusterCommand establishmentOf(SyncStep.Establish establish, SyncView view) {
        return new ClusterCommand.EstablishEpoch(
                node.id, view.epoch(), incarnation, establish.standbys(), establish.acknowledgements());
    }

    /** Returns a command that rewrites the current record with a new revision. */
    ClusterCommand rewriteRecord(SyncReplication record) {
        return new ClusterCommand.RecordSync(
                node.id, record.epoch(), record.members(), record.promises(), configured, record.revision());
    }
}
