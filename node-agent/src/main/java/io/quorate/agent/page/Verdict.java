package io.quorate.agent.page;

import io.quorate.agent.decision.Wording;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.HealthCondition.Effect;
import io.quorate.agent.observation.HealthIssue;
import io.quorate.agent.observation.HealthReport;
import io.quorate.agent.observation.NodeState;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/** Who writes: the first thing that the page says. Pure. */
record Verdict(Writes writes, String headline, String detail) {
    enum Writes {
        YES,
        NOT_KNOWN,
        NO
    }

    static Verdict of(Sight sight) {
        ClusterView view = sight.view();
        if (!sight.state().isFounded()) {
            return new Verdict(Writes.NOT_KNOWN, "No cluster yet", sight.self() + " has not heard of its founding.");
        }
        if (!sight.hearsMajority()) {
            return withoutMajority(sight);
        }
        if (!sight.isInTouch()) {
            return notKnown(sight.self() + " knows no coordinator. Choosing one takes seconds.");
        }
        Optional<NodeId> silent = view.holder().filter(holder -> !view.isReachable(holder));
        if (silent.isPresent()) {
            return notKnown(silent.get() + " holds the lease and does not report to " + sight.self() + ".");
        }
        if (sight.state().doubtedAt().isPresent()) {
            return notKnown("The lease of " + view.holder().orElseThrow() + " is doubted: the standbys miss it.");
        }
        return obstacle(view)
                .map(why -> new Verdict(Writes.NO, "Nobody can write", why))
                .orElseGet(() -> byServer(view, view.holder().orElseThrow()));
    }

    /** Shows only the summary of a condition, because its detail names databases and paths. */
    private static Verdict byServer(ClusterView view, NodeId primary) {
        Optional<HealthReport> health =
                view.fresh(primary).flatMap(status -> status.remarks().health());
        Optional<HealthIssue> refusal = health.flatMap(report -> report.first(Effect.WRITES_REFUSED));
        if (refusal.isPresent()) {
            return new Verdict(
                    Writes.NO,
                    "Nobody can write",
                    "on " + primary + ", " + refusal.get().condition().summary());
        }
        return health.map(HealthReport::isCurrent).orElse(true)
                ? new Verdict(Writes.YES, primary + " takes writes", "")
                : notKnown(primary + " is primary, but its agent has no recent check of PostgreSQL.");
    }

    private static Verdict notKnown(String why) {
        return new Verdict(Writes.NOT_KNOWN, "Not known who writes", why);
    }

    /** No node can tell a majority that is down from one that it does not reach. */
    private static Verdict withoutMajority(Sight sight) {
        String ifDown = sight.state().pause().holdsDecisions() ? "only a paused primary goes on" : "nobody can write";
        return new Verdict(
                Writes.NOT_KNOWN,
                "No majority in reach",
                sight.self() + " does not hear " + Wording.list(sight.unheard()) + ". If they are down, " + ifDown
                        + ". If " + sight.self() + " is cut off, they may have a primary: see their pages.");
    }

    /** What is in the way of the next write, in the words of {@code clusterctl}; empty when nothing is. */
    static Optional<String> obstacle(ClusterView view) {
        ClusterState state = view.state();
        if (state.lease().isEmpty()) {
            return Optional.of("no primary: nobody holds the lease");
        }
        Lease lease = state.lease().get();
        NodeId holder = lease.holder();
        if (!view.primary().equals(Optional.of(holder))) {
            return Optional.of("no primary: " + holder + " holds the lease of epoch " + lease.epoch()
                    + ", and does not say that it is primary");
        }
        if (!state.pause().holdsDecisions()
                && view.leaseRemaining().filter(left -> left.toMillis() <= 0).isPresent()) {
            return Optional.of("the lease of " + holder + " has run out");
        }
        if (state.established().isEmpty()) {
            return Optional.of("epoch " + lease.epoch() + " is not established: " + holder + " admits no client");
        }
        if (!view.fresh(holder).flatMap(NodeStatus::admitsClients).orElse(true)) {
            return Optional.of(holder + " does not admit clients yet");
        }
        return lacksStandbys(view)
                ? Optional.of("too few standbys stream: " + holder + " acknowledges nothing (durability strict)")
                : Optional.empty();
    }

    private static boolean lacksStandbys(ClusterView view) {
        ClusterSettings settings = view.state().settings();
        long streaming = view.state().members().keySet().stream()
                .flatMap(node -> view.fresh(node).stream())
                .filter(status -> status.state() == NodeState.STREAMING)
                .count();
        return settings.durability() == Durability.STRICT && streaming < settings.acknowledgements();
    }
}
