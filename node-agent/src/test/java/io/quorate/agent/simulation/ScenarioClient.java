package io.quorate.agent.simulation;

import io.quorate.consensus.model.NodeId;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * An application in a scenario that writes continuously, one write at a time. It adds a line to the trace when it gets
 * no response or finds no primary, and when its writes succeed again.
 */
final class ScenarioClient {
    private static final long WRITE_INTERVAL = 40 * Dice.MS;
    private static final long MIN_TRACED_OUTAGE = 800 * Dice.MS;
    private static final long WRITE_TIMEOUT = 3_000 * Dice.MS;

    private final World world;
    private final ScenarioTrace trace;
    private final String name;
    private final Optional<NodeId> home;
    private final Set<Long> acknowledged = new TreeSet<>();
    private final Set<Long> unanswered = new TreeSet<>();
    private Optional<Attempt> attempt = Optional.empty();
    private long answeredAt;
    private Optional<Long> answeredBy = Optional.empty();
    private boolean isOutageTraced;
    private boolean isDone;

    private record Attempt(long write, SimPostgres at, long begun) {}

    /**
     * Creates a client.
     *
     * @param home the node whose side of a network partition the client is on, or empty if the client can reach every
     *     node
     */
    ScenarioClient(World world, ScenarioTrace trace, Optional<NodeId> home) {
        this.world = world;
        this.trace = trace;
        this.home = home;
        this.name = home.map(node -> "the client beside " + node).orElse("the client");
    }

    void begin() {
        answeredAt = world.events().now();
        act();
    }

    /** Stops issuing writes. A pending write keeps waiting. */
    void end() {
        isDone = true;
    }

    Set<Long> acknowledged() {
        return acknowledged;
    }

    /** Returns the writes whose outcome the client never learned. */
    Set<Long> unanswered() {
        return unanswered;
    }

    private void act() {
        giveUp();
        if (attempt.isEmpty() && !isDone) {
            serving().ifPresent(this::write);
        }
        traceOutage();
        if (!isDone || attempt.isPresent()) {
            world.events().after(WRITE_INTERVAL, this::act);
        }
    }

    private Optional<SimPostgres> serving() {
        return world.hosts().stream()
                .map(Host::postgres)
                .filter(server -> server.takesWrites() && server.admitsClients())
                .filter(server -> home.filter(from -> !world.network().isOpenBothWays(from, server.node))
                        .isEmpty())
                .findFirst();
    }

    private void write(SimPostgres server) {
        Attempt begun = new Attempt(world.nextNumber(), server, world.events().now());
        attempt = Optional.of(begun);
        unanswered.add(begun.write());
        server.write(begun.write(), isAcknowledged -> ended(begun, isAcknowledged));
    }

    private void ended(Attempt ended, boolean isAcknowledged) {
        boolean isCurrent = attempt.equals(Optional.of(ended));
        if (isCurrent) {
            attempt = Optional.empty();
        }
        if (!isAcknowledged || !isCurrent) {
            return;
        }
        unanswered.remove(ended.write());
        acknowledged.add(ended.write());
        long now = world.events().now();
        Optional<Long> server = ended.at().postmaster();
        if (now - answeredAt >= MIN_TRACED_OUTAGE || !server.equals(answeredBy)) {
            trace.add(
                    "client",
                    String.format(
                            Locale.ROOT,
                            "%s has a write acknowledged by %s: the first for %.3f s",
                            name,
                            ended.at().node,
                            (now - answeredAt) / 1e9));
        }
        answeredAt = now;
        answeredBy = server;
        isOutageTraced = false;
    }

    /** Abandons a write that has timed out. The client closes the connection, which the server may not notice. */
    private void giveUp() {
        attempt = attempt.filter(waits -> world.events().now() - waits.begun() < WRITE_TIMEOUT);
    }

    private void traceOutage() {
        if (!isOutageTraced && world.events().now() - answeredAt >= MIN_TRACED_OUTAGE) {
            isOutageTraced = true;
            String why = attempt.map(waits -> "its write waits at " + waits.at().node)
                    .orElse("no server accepts its writes");
            trace.add(
                    "client",
                    name + " has had no answer since " + trace.time(answeredAt).strip() + ": " + why);
        }
    }
}
