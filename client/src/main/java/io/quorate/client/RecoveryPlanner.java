package io.quorate.client;

import io.grpc.Deadline;
import io.quorate.common.status.PausedPrimary;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.PlanRecoveryReply;
import io.quorate.proto.v1.PlanRecoveryRequest;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Determines whether and how a cluster can continue without some of its members. Nothing is changed, and the request is
 * refused if anything is uncertain.
 */
final class RecoveryPlanner {
    private static final Duration PROBE = Duration.ofSeconds(1);

    private final Channels channels;
    private final ClusterStatus status;
    private final SortedSet<String> lost;

    RecoveryPlanner(Channels channels, ClusterStatus status, SortedSet<String> lost) {
        this.channels = channels;
        this.status = status;
        this.lost = lost;
    }

    Outcome<RecoveryPlan> plan(String requestedBy, Deadline deadline) {
        if (status.getSource() == StatusSource.STATUS_SOURCE_QUORUM) {
            return new Outcome.Refused<>(PausedPrimary.withWayOut(
                    "a majority of cluster " + status.getCluster() + " is responding (" + coordinator()
                            + "): no quorum recovery is needed",
                    status));
        }
        return RecoveryMembers.of(status, lost).then(groups -> {
            Optional<String> present = groups.lost().stream()
                    .flatMap(member -> signOfLife(member).stream())
                    .findFirst();
            return present.isPresent()
                    ? new Outcome.Refused<>(
                            present.get() + ", so it is not lost: stop its agent and its PostgreSQL server first")
                    : groups.addresses().then(survivors -> ask(survivors, requestedBy, deadline));
        });
    }

    private String coordinator() {
        return "coordinator " + (status.getCoordinator().isEmpty() ? "unknown" : status.getCoordinator());
    }

    /** Returns evidence that a member that was declared lost is still alive, or empty if there is none. */
    private static Optional<String> signOfLife(MemberStatus member) {
        String name = RecoveryMembers.nameOf(member);
        if (member.getReachable()) {
            return Optional.of(name + " was in contact with another agent " + member.getAgeMs() + " ms ago");
        }
        return StatusSurvey.addressOf(member)
                .filter(address -> AddressProbe.acceptsConnections(address, PROBE))
                .map(address -> name + " accepts connections at " + address);
    }

    private Outcome<RecoveryPlan> ask(SortedMap<String, Endpoint> survivors, String requestedBy, Deadline deadline) {
        PlanRecoveryRequest request = PlanRecoveryRequest.newBuilder()
                .addAllLost(lost)
                .setRequestedBy(requestedBy)
                .build();
        // Extend the deadline by the time that the probes may have taken.
        Deadline end = deadline.offset(lost.size() * PROBE.toMillis(), TimeUnit.MILLISECONDS);
        return answers(MemberRequests.ask(
                        channels, ClusterServiceGrpc.getPlanRecoveryMethod(), request, survivors, end))
                .then(answers -> RecoveryChoice.of(answers))
                .map(best -> new RecoveryPlan(status.getCluster(), lost, survivors, best));
    }

    /**
     * Returns the replies of all survivors, or else one failure. An unreachable survivor is reported first, because it
     * may be the reason why others refuse.
     */
    private static Outcome<SortedMap<String, PlanRecoveryReply>> answers(
            SortedMap<String, Outcome<PlanRecoveryReply>> outcomes) {
        List<Outcome<PlanRecoveryReply>> labelled = new ArrayList<>();
        outcomes.forEach((name, outcome) -> labelled.add(labelled(name, outcome)));
        Outcome<PlanRecoveryReply> worst = labelled.stream()
                .filter(Outcome.Unreached.class::isInstance)
                .findFirst()
                .or(() -> labelled.stream()
                        .filter(outcome -> !(outcome instanceof Outcome.Done))
                        .findFirst())
                .orElse(labelled.get(0));
        return worst.map(anyOne -> {
            SortedMap<String, PlanRecoveryReply> plans = new TreeMap<>();
            outcomes.forEach((name, outcome) -> {
                if (outcome instanceof Outcome.Done<PlanRecoveryReply> done) {
                    plans.put(name, done.value());
                }
            });
            return plans;
        });
    }

    private static Outcome<PlanRecoveryReply> labelled(String name, Outcome<PlanRecoveryReply> outcome) {
        return outcome.accept(new Outcome.Handler<>() {
            @Override
            public Outcome<PlanRecoveryReply> done(PlanRecoveryReply reply) {
                return outcome;
            }

            @Override
            public Outcome<PlanRecoveryReply> refused(String reason) {
                return new Outcome.Refused<>(name + ": " + reason);
            }

            @Override
            public Outcome<PlanRecoveryReply> invalid(String reason) {
                return new Outcome.Invalid<>(name + ": " + reason);
            }

            @Override
            public Outcome<PlanRecoveryReply> unreached(String reason) {
                return new Outcome.Unreached<>(
                        name + " did not respond (" + reason
                                + "), but every survivor must respond; nothing was changed. If this node is lost too, add it to --lost");
            }

            /* Treats an unknown outcome as unreached, because a planning request changes nothing. */
            @Override
            public Outcome<PlanRecoveryReply> unknown(String reason) {
                return unreached(reason);
            }
        });
    }
}
