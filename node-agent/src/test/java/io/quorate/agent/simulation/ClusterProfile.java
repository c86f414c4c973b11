package io.quorate.agent.simulation;

import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The configuration of a simulated cluster.
 *
 * @param nodes the number of nodes, including the witness, which is the last node if there is one
 * @param priorities the priority of each node
 * @param machines the characteristics of the machines that the nodes run on
 */
record ClusterProfile(
        int nodes, boolean hasWitness, List<Integer> priorities, ClusterSettings settings, Machines machines) {
    ClusterProfile {
        priorities = List.copyOf(priorities);
    }

    /**
     * Returns a copy with eager failover. Async durability does not allow eager failover, so it is replaced by quorum
     * durability.
     */
    ClusterProfile eager() {
        ClusterSettings eager = new ClusterSettings(
                settings.leaseDuration(),
                settings.leaseMargin(),
                settings.renewalInterval(),
                settings.durability() == Durability.ASYNC ? Durability.QUORUM : settings.durability(),
                settings.acknowledgements(),
                settings.maxLagOnFailoverBytes(),
                true);
        return new ClusterProfile(nodes, hasWitness, priorities, eager, machines);
    }

    /** Returns a cluster with the default settings. */
    static ClusterProfile defaults(int nodes) {
        return new ClusterProfile(
                nodes,
                false,
                Collections.nCopies(nodes, Member.DEFAULT_PRIORITY),
                ClusterSettings.DEFAULT,
                Machines.GOOD);
    }

    /**
     * The characteristics of the simulated machines.
     *
     * @param slowestFlush the usual maximum duration of a flush, in milliseconds
     * @param stallProbability the probability that an agent stalls in the middle of an operation
     * @param startPostgres whether the machines start PostgreSQL automatically at boot
     */
    record Machines(double slowestFlush, double stallProbability, boolean startPostgres) {
        static final Machines GOOD = new Machines(5, 0, false);

        static Machines of(Dice dice) {
            return new Machines(
                    dice.oneOf(List.of(5.0, 5.0, 120.0, 400.0)), dice.happens(0.3) ? 0.03 : 0, dice.happens(0.5));
        }
    }

    static ClusterProfile of(Dice dice) {
        int nodes = dice.happens(0.15) ? 5 : 3;
        boolean hasWitness = dice.happens(0.1);
        List<Integer> priorities = new ArrayList<>();
        boolean hasEqualPriorities = dice.happens(0.7);
        int never = dice.happens(0.1) ? dice.between(0, nodes - 1) : -1;
        for (int i = 0; i < nodes; i++) {
            int own = hasEqualPriorities ? Member.DEFAULT_PRIORITY : dice.between(1, Member.MAX_PRIORITY);
            priorities.add(i == never ? 0 : own);
        }
        return new ClusterProfile(nodes, hasWitness, priorities, settings(dice, nodes), Machines.of(dice));
    }

    private static ClusterSettings settings(Dice dice, int nodes) {
        ClusterSettings defaults = ClusterSettings.DEFAULT;
        int acknowledgements = nodes == 5 && dice.happens(0.5) ? 2 : 1;
        boolean isShort = dice.happens(0.3);
        Durability durability =
                dice.oneOf(List.of(Durability.STRICT, Durability.ASYNC, Durability.QUORUM, Durability.QUORUM));
        return new ClusterSettings(
                isShort ? Duration.ofMillis(4_500) : defaults.leaseDuration(),
                defaults.leaseMargin(),
                isShort ? Duration.ofMillis(400) : defaults.renewalInterval(),
                dice.happens(0.6) ? Durability.QUORUM : durability,
                acknowledgements,
                Wal.bytes(dice.between(0, 60)));
    }
}
