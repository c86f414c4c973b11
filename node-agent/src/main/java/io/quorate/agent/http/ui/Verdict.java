package io.quorate.agent.http.ui;

import io.quorate.agent.decision.Wording;
import io.quorate.common.status.WriteAvailability;
import io.quorate.common.status.WriteAvailability.Writes;
import io.quorate.proto.v1.ClusterStatus;

/**
 * The headline of the web page. The page does not ask a majority to confirm its status, so it first checks whether this
 * node can know the state of the cluster at all. Otherwise it shows the same {@link WriteAvailability} as
 * {@code clusterctl}.
 */
record Verdict(Writes writes, String headline, String detail) {
    static Verdict of(Sight sight, ClusterStatus status) {
        if (!sight.state().isFounded()) {
            return new Verdict(
                    Writes.NOT_KNOWN, "No cluster yet", sight.self() + " has not joined a bootstrapped cluster yet.");
        }
        if (!sight.hearsMajority()) {
            return withoutMajority(sight);
        }
        WriteAvailability availability = sight.isInTouch()
                ? WriteAvailability.withoutDetails(status)
                : WriteAvailability.unknown(
                        sight.self() + " is waiting for the election of a coordinator, which usually takes seconds");
        return new Verdict(availability.writes(), availability.headline(), availability.reason());
    }

    /** Describes both possibilities, because a node cannot distinguish failed nodes from a network partition. */
    private static Verdict withoutMajority(Sight sight) {
        String ifDown = sight.state().pause().holdsDecisions()
                ? "the primary accepts writes only because the cluster is paused"
                : "writes are unavailable";
        return new Verdict(
                Writes.NOT_KNOWN,
                "Cannot reach a majority",
                sight.self() + " cannot reach " + Wording.list(sight.unheard()) + ". If they are down, " + ifDown
                        + ". If the network is partitioned, they may have a primary: check their status pages.");
    }
}
