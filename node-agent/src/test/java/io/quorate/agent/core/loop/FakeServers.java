package io.quorate.agent.core.loop;

import io.quorate.agent.core.server.Upstream;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The fake servers of a cluster and the network between them. A standby receives all WAL from its upstream immediately
 * while both are running and connected. This object is the lock that guards all of them.
 */
final class FakeServers {
    private final Map<NodeId, FakePostgresServer> servers = new TreeMap<>();
    private final Set<NodeId> cutOff = new HashSet<>();
    private ServerEvents events = ServerEvents.NONE;
    private long lastNumber = 1000;

    synchronized FakePostgresServer add(NodeId node) {
        FakePostgresServer server = new FakePostgresServer(this, node);
        servers.put(node, server);
        return server;
    }

    synchronized void watchedBy(ServerEvents watcher) {
        events = watcher;
    }

    synchronized ServerEvents events() {
        return events;
    }

    synchronized Collection<FakePostgresServer> all() {
        return servers.values();
    }

    /** Returns the upstream configuration with which another node connects to the given node. */
    static Upstream upstream(NodeId node, Epoch epoch) {
        return new Upstream(node, node.name(), 5432, epoch);
    }

    /** Returns the servers that are streaming from the given node. */
    synchronized List<FakePostgresServer> streamingFrom(NodeId node) {
        return servers.values().stream()
                .filter(server -> server.streamsFrom(node))
                .toList();
    }

    /** Returns every commit that any server has acknowledged to a client. */
    synchronized List<FakeCommit> acknowledged() {
        return servers.values().stream()
                .flatMap(server -> server.replication().acknowledged().stream())
                .toList();
    }

    synchronized void garblePromise(NodeId node) {
        Optional.ofNullable(servers.get(node)).orElseThrow().replication().garblePromise();
    }

    synchronized void partition(NodeId node) {
        cutOff.add(node);
        changed();
    }

    synchronized void heal() {
        cutOff.clear();
        changed();
    }

    synchronized boolean reach(NodeId left, NodeId right) {
        return !cutOff.contains(left) && !cutOff.contains(right);
    }

    /** Returns a new number for a process ID or a system identifier. */
    synchronized long nextNumber() {
        return ++lastNumber;
    }

    /**
     * Transfers WAL and then acknowledges commits. The transfer runs twice, so that a cascading standby also receives
     * the WAL that has just arrived upstream.
     */
    synchronized void changed() {
        servers.values().forEach(FakePostgresServer::receive);
        servers.values().forEach(FakePostgresServer::receive);
        servers.values().forEach(FakePostgresServer::acknowledge);
    }

    /** Returns the upstream server if the node can stream from it or clone it. */
    synchronized Optional<FakePostgresServer> reachable(NodeId from, NodeId upstream) {
        return Optional.ofNullable(servers.get(upstream))
                .filter(server -> reach(from, upstream))
                .filter(FakePostgresServer::isRunning);
    }
}
