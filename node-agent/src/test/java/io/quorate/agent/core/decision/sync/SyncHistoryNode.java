package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A node of the model, with its WAL, the incarnation of its data directory, its promise and its upstream. */
final class SyncHistoryNode {
    /** A WAL record. */
    record Entry(long timeline, long number) {}

    final NodeId id;
    final List<Entry> wal = new ArrayList<>();
    Incarnation incarnation;
    boolean hasData = true;
    /** Whether its agent is frozen or unreachable, so that it gives no promise, whatever its server does. */
    boolean isSilent;
    /** The node receives no WAL from epochs before this one. The value survives all failures. */
    long promised;
    /** The incarnation in which the node gave its promise. Only this incarnation may be promoted. */
    Optional<Incarnation> promisedAs = Optional.empty();

    Optional<SyncHistoryServer> upstream = Optional.empty();
    Optional<SyncHistoryServer> server = Optional.empty();

    SyncHistoryNode(NodeId id, Incarnation incarnation) {
        this.id = id;
        this.incarnation = incarnation;
        wal.add(new Entry(1, 0));
    }

    long timeline() {
        return wal.getLast().timeline();
    }

    WalPosition position() {
        return new WalPosition(new Timeline(timeline()), new Lsn(wal.size()));
    }

    boolean isPrefixOf(SyncHistoryNode other) {
        return wal.size() <= other.wal.size()
                && other.wal.subList(0, wal.size()).equals(wal);
    }

    boolean mustBeReplaced(SyncHistoryNode primary) {
        return !hasData || !isPrefixOf(primary);
    }

    void stopReceiver() {
        upstream.ifPresent(from -> from.disconnect(id));
        upstream = Optional.empty();
    }

    /** Stops the node's server, which disconnects its standbys. */
    void stop(List<SyncHistoryNode> all) {
        if (server.isPresent()) {
            all.stream().filter(node -> node.upstream.equals(server)).forEach(SyncHistoryNode::stopReceiver);
            server = Optional.empty();
        }
    }

    static Map<NodeId, Incarnation> incarnations(List<SyncHistoryNode> nodes) {
        Map<NodeId, Incarnation> incarnations = new TreeMap<>();
        nodes.forEach(node -> incarnations.put(node.id, node.incarnation));
        return incarnations;
    }
}
