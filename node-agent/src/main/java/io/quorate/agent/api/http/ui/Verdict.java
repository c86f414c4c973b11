package io.quorate.agent.api.http.ui;

import io.quorate.agent.core.decision.Wording;
import io.quorate.common.status.WriteAvailability;
import io.quorate.common.status.WriteAvailability.Writes;
import io.quorate.proto.v1.ClusterStatus;

/**
 * The headline of the web page. The page does not ask a majority to confirm its status, so it first checks whether this
 * node can know the state of the cluster at all. Otherwise it shows the same {@link WriteAvailability} as
 * {@code clusterctl}.
 */
record Verdict(Writes writes, String headline, String detail) {
    static Verdict of(PageModel model, ClusterStatus status) {
        if (!model.state().isBootstrapped()) {
            return new Verdict(
                    Writes.NOT_KNOWN, "No cluster yet", model.self() + " has not joined a bootstrapped cluster yet.");
        }
        if (!model.reachesMajority()) {
            return withoutMajority(model);
        }
        WriteAvailability availability = model.isConnected()
                ? WriteAvailability.withoutDetails(status)
                : WriteAvailability.unknown(
                        model.self() + " is waiting for the election of a coordinator, which usually takes seconds");
        return new Verdict(availability.writes(), availability.headline(), availability.reason());
    }

    /** Describes both possibilities, because a node cannot distinguish failed nodes from a network partition. */
    private static Verdict withoutMajority(PageModel model) {
        String ifDown = model.state().pause().blocksLeaseChanges()
                ? "the primary accepts writes only because the cluster is paused"
                : "writes are unavailable";
        return new Verdict(
                Writes.NOT_KNOWN,
                "Cannot reach a majority",
                model.self() + " cannot reach " + Wording.list(model.unreachable()) + ". If they are down, " + ifDown
                        + ". If the network is partitioned, they may have a primary: check their status pages.");
    }
}
