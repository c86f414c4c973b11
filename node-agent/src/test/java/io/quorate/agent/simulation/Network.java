package io.quorate.agent.simulation;

import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.NodeId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Simulates which nodes can reach each other, and with what latency. A cut affects only one direction of a link. */
final class Network {
    private final Events events;
    private final Dice dice;
    private final Set<Link> cuts = new HashSet<>();
    private final Map<Link, PortFilter> filters = new HashMap<>();
    private final Map<NodeId, Long> delays = new HashMap<>();
    private double slowest = 4;
    private Layout sites = Layout.of(List.of());
    private long betweenSites;
    private long messages;

    Network(Events events, Dice dice) {
        this.events = events;
        this.dice = dice;
    }

    /** A directed link between two nodes. */
    record Link(NodeId from, NodeId to) {}

    void cut(NodeId from, NodeId to) {
        cuts.add(new Link(from, to));
    }

    /** The ways in which a firewall can affect the connections to a PostgreSQL port. */
    enum PortFilter {
        NONE,
        DROP,
        REJECT,
        NEW_CONNECTIONS,
        LARGE_PACKETS
    }

    void filterPort(NodeId client, NodeId server, PortFilter filter) {
        filters.put(new Link(client, server), filter);
    }

    PortFilter portFilter(NodeId client, NodeId server) {
        return filters.isEmpty() ? PortFilter.NONE : filters.getOrDefault(new Link(client, server), PortFilter.NONE);
    }

    boolean reachesPort(NodeId client, NodeId server, boolean isConnected) {
        return isOpenBothWays(client, server)
                && switch (portFilter(client, server)) {
                    case NONE, LARGE_PACKETS -> true;
                    case NEW_CONNECTIONS -> isConnected;
                    case DROP, REJECT -> false;
                };
    }

    void heal() {
        filters.clear();
        cuts.clear();
        slowest = 4;
    }

    /**
     * Increases the latency.
     *
     * @param millis the usual maximum latency of a message
     */
    void slowDown(double millis) {
        slowest = millis;
    }

    void setRoundTripBetweenSites(Layout layout, int millis) {
        sites = layout;
        betweenSites = millis * Dice.MS / 2;
    }

    /** Delays every message from and to the node. */
    void delay(NodeId node, int millis) {
        delays.put(node, millis * Dice.MS);
    }

    long delayOf(NodeId node) {
        return delays.getOrDefault(node, 0L);
    }

    long messages() {
        return messages;
    }

    boolean isOpen(NodeId from, NodeId to) {
        return cuts.isEmpty() || from.equals(to) || !cuts.contains(new Link(from, to));
    }

    /** Returns true if both a request and its response can be delivered. */
    boolean isOpenBothWays(NodeId one, NodeId other) {
        return isOpen(one, other) && isOpen(other, one);
    }

    /**
     * Sends a message. It arrives after a delay, unless the link is cut when the message is sent or when it would
     * arrive.
     */
    void send(NodeId from, NodeId to, Runnable arrival) {
        var _ = sendInOrder(0, from, to, arrival);
    }

    /**
     * Sends a message on a connection that preserves order.
     *
     * @param before the arrival time of the previous message
     * @return the arrival time of this message
     */
    long sendInOrder(long before, NodeId from, NodeId to, Runnable arrival) {
        if (!isOpen(from, to)) {
            return before;
        }
        long delay = from.equals(to) ? 0 : dice.usuallyMillis(0.2, slowest) + delayOf(from) + delayOf(to);
        messages++;
        long at = Math.max(before, events.now() + delay + (sites.areRemote(from, to) ? betweenSites : 0));
        events.after(at - events.now(), () -> {
            if (isOpen(from, to)) {
                arrival.run();
            }
        });
        return at;
    }

    @Override
    public String toString() {
        return cuts.isEmpty() ? "no cuts" : "cut: " + cuts;
    }
}
