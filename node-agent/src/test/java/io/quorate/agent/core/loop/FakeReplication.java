package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.StandbyProgress;
import io.quorate.agent.core.server.PromiseInMemory;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The replication state of one fake server: its epochs, the standbys that its commits wait for, and the acknowledged
 * commits. All state is guarded by the {@link FakeServers} lock.
 */
final class FakeReplication {
    private final List<FakeCommit> waiting = new ArrayList<>();
    private final List<FakeCommit> acknowledged = new ArrayList<>();
    private Optional<Incarnation> incarnation = Optional.empty();
    private boolean isIncarnationHidden;
    private Epoch epoch = Epoch.NONE;
    private PromiseInMemory promise = PromiseInMemory.NONE;
    private Optional<Epoch> tag = Optional.empty();
    private Optional<Lsn> lastReplayed = Optional.empty();
    private volatile boolean isHeldUp;
    private SyncSet waitsFor = SyncSet.BLOCKED;

    /** Assigns a new incarnation to a data directory whose content was replaced. */
    void setIncarnation(long number) {
        incarnation = Optional.of(new Incarnation(String.format("%016x", number)));
    }

    /** Resets the state for a server that has started fenced. */
    void started() {
        tag = Optional.empty();
        waitsFor = SyncSet.BLOCKED;
    }

    void cut(Epoch promised) {
        started();
        promise = promise.raisedTo(promised);
    }

    /** Makes the stored promise unreadable. */
    void garblePromise() {
        promise = PromiseInMemory.GARBLED;
    }

    boolean mayReceiveFrom(Epoch upstream) {
        return promise.allows(upstream);
    }

    /**
     * Returns true if the stored promise allows following a primary of the given epoch.
     *
     * @param isThere true if the server is already configured to stream from that node
     */
    boolean mayFollow(Epoch upstream, boolean isThere) {
        if (isThere && upstream.equals(epoch)) {
            promise = promise.readableAs(upstream);
        }
        return mayReceiveFrom(upstream);
    }

    void follow(Epoch upstream) {
        started();
        tag = Optional.of(upstream);
        epoch = upstream;
    }

    /** Starts streaming without being a synchronous standby. */
    void copy(Epoch upstream) {
        started();
        epoch = upstream;
    }

    void preparePromotion(Epoch next, SyncSet set) {
        epoch = next;
        waitsFor = set;
    }

    void withdrawPromotion(Epoch before) {
        epoch = before;
        waitsFor = SyncSet.BLOCKED;
    }

    void apply(SyncSet set) {
        waitsFor = set;
    }

    /** Drops the waiting commits when the server exits, so that they are never acknowledged. */
    void ended() {
        tag = Optional.empty();
        waiting.clear();
    }

    FakeCommit committed(NodeId node, WalPosition at) {
        FakeCommit commit = new FakeCommit(node, epoch, at);
        waiting.add(commit);
        return commit;
    }

    /** Acknowledges the commits that enough of the given streaming standbys have confirmed. */
    void settle(List<FakePostgresServer> streaming) {
        Map<NodeId, Lsn> confirmed = new TreeMap<>();
        for (FakePostgresServer standby : streaming) {
            if (standby.replication().tag.equals(Optional.of(epoch))) {
                confirmed.put(standby.node(), standby.end().lsn());
            }
        }
        List<FakeCommit> passed = waiting.stream()
                .filter(commit -> waitsFor.standbys().stream()
                                .map(confirmed::get)
                                .filter(end -> end != null && !commit.at().lsn().isAfter(end))
                                .count()
                        >= waitsFor.acknowledgements())
                .toList();
        waiting.removeAll(passed);
        acknowledged.addAll(passed);
    }

    /** Returns the replication status that an observation of the primary shows for these standbys. */
    Replication shown(List<FakePostgresServer> streaming) {
        List<StandbyProgress> standbys = new ArrayList<>();
        for (FakePostgresServer standby : streaming) {
            standby.replication()
                    .tag
                    .map(epochOfName -> new StandbyProgress(
                            standby.node(),
                            epochOfName,
                            Optional.of(standby.end().lsn()),
                            true))
                    .ifPresent(standbys::add);
        }
        return new Replication(Optional.of(waitsFor), standbys);
    }

    Epoch epoch() {
        return epoch;
    }

    PromiseInMemory promise() {
        return promise;
    }

    /** Sets whether the data directory's incarnation is unreadable. */
    void hideIncarnation(boolean isOn) {
        isIncarnationHidden = isOn;
    }

    Optional<Incarnation> incarnation() {
        return isIncarnationHidden ? Optional.empty() : incarnation;
    }

    SyncSet waitsFor() {
        return waitsFor;
    }

    boolean isWaiting(FakeCommit commit) {
        return waiting.contains(commit);
    }

    /** Stops replay at the given LSN, or resumes it if the value is empty. */
    void replayUpTo(Optional<Lsn> last) {
        lastReplayed = last;
    }

    /** Marks the replay as blocked by a reader rather than delayed on purpose. */
    void holdUp() {
        isHeldUp = true;
    }

    Optional<String> replayDelay() {
        return lastReplayed.filter(late -> !isHeldUp).map(late -> "1h");
    }

    /**
     * Returns the LSN up to which WAL has been replayed.
     *
     * @param end the end of the WAL that is available for replay
     */
    Lsn replayed(Lsn end) {
        return lastReplayed.filter(end::isAfter).orElse(end);
    }

    boolean hasReplayed(Lsn end) {
        return replayed(end).equals(end);
    }

    /** Returns every commit that this server has ever acknowledged to a client. */
    List<FakeCommit> acknowledged() {
        return acknowledged;
    }

    @Override
    public String toString() {
        return "epoch " + epoch + ", promised " + promise + ", waits for " + waitsFor + ", " + acknowledged.size()
                + " commits acknowledged, " + waiting.size() + " waiting";
    }
}
