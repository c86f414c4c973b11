package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import java.util.Optional;

/**
 * Simulates the health queries of one agent. An overloaded server answers after up to 4 s, with the state that it had when the query was sent.
 * Until then the agent sees the previous answer, marked as stale.
 */
final class SimLateAnswers {
    private static final double LONGEST_DELAY_MILLIS = 4_000;

    private final SimPostgres server;
    private final World world;
    private final Dice dice;
    private Optional<ServerObservation> known = Optional.empty();
    private Optional<Query> pending = Optional.empty();

    private record Query(ServerObservation answer, long arrivesAt) {}

    SimLateAnswers(SimPostgres server, World world, Dice dice) {
        this.server = server;
        this.world = world;
        this.dice = dice;
    }

    /** Discards an outstanding query, which an operation may have made obsolete. */
    ServerObservation observe() {
        pending = Optional.empty();
        return poll();
    }

    ServerObservation poll() {
        ServerObservation present = SimObservation.of(server, world);
        boolean answers = present.process() == ServerProcess.PRIMARY || present.process() == ServerProcess.IN_RECOVERY;
        if (!answers || !isOverloaded()) {
            pending = Optional.empty();
            known = Optional.of(present).filter(any -> answers);
            return present;
        }
        Query query = pending.filter(sent -> sent.answer().postmaster().equals(present.postmaster()))
                .orElseGet(() -> new Query(present, world.events().now() + delay()));
        if (world.events().now() >= query.arrivesAt()) {
            pending = Optional.empty();
            known = Optional.of(query.answer());
            return query.answer();
        }
        pending = Optional.of(query);
        // The real agent reads the role from the control file after a start or a promotion.
        known = known.filter(
                        seen -> seen.postmaster().equals(present.postmaster()) && seen.process() == present.process())
                .or(() -> Optional.of(present));
        return present.withEarlierResponse(known.orElseThrow(), present.admitsClients());
    }

    /** Returns the nanoseconds by which the load delays one answer or one step of an operation. */
    long delay() {
        return isOverloaded() && server.isRunning() ? dice.millis(0, LONGEST_DELAY_MILLIS) : 0;
    }

    private boolean isOverloaded() {
        return world.host(server.node).isOverloaded();
    }
}
