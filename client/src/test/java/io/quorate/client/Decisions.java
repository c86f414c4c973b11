package io.quorate.client;

import io.quorate.proto.v1.DecisionLog;
import io.quorate.proto.v1.LoggedDecision;
import io.quorate.proto.v1.NumberedDecision;
import io.quorate.proto.v1.StatusSource;
import java.util.List;

/** Provides the events that a cluster recorded when its primary n1 failed. */
public final class Decisions {
    private static final long THEN = 1_700_000_000_000L;

    private Decisions() {}

    public static DecisionLog failover() {
        return DecisionLog.newBuilder()
                .setCluster("demo")
                .setSource(StatusSource.STATUS_SOURCE_QUORUM)
                .addAllDecisions(List.of(
                        decision(41, "n3", 6, "", "pauses the cluster").toBuilder()
                                .setDecision(LoggedDecision.newBuilder()
                                        .setNode("n3")
                                        .setEpoch(6)
                                        .setWhat("pauses the cluster")
                                        .setRequestedBy("alice@ops")
                                        .setToldAtMs(THEN))
                                .build(),
                        decision(
                                42,
                                "n3",
                                7,
                                "C03",
                                "ends the lease of epoch 7, which n1 held",
                                "no renewal of n1 was applied for 6012 ms; the lease lasts 6000 ms"),
                        decision(
                                43,
                                "n3",
                                7,
                                "C09",
                                "grants the lease of epoch 8 to n2: the lease of n1 expired",
                                "n2 promised, with WAL up to 0/3000148 on timeline 7 and priority 50",
                                "n1 is out of reach"),
                        decision(44, "n2", 8, "N34", "the holder's server is in recovery: promote")))
                .build();
    }

    public static NumberedDecision decision(
            long number, String node, long epoch, String rule, String what, String... facts) {
        return NumberedDecision.newBuilder()
                .setNumber(number)
                .setDecision(LoggedDecision.newBuilder()
                        .setNode(node)
                        .setEpoch(epoch)
                        .setRule(rule)
                        .setWhat(what)
                        .addAllFacts(List.of(facts))
                        .setToldAtMs(THEN + number))
                .build();
    }
}
