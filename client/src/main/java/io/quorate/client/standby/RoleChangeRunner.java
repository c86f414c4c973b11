package io.quorate.client.standby;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.StandbyClusterRequests;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.model.DataNodes;
import io.quorate.client.output.JsonText;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StandbyClusterReply;
import io.quorate.proto.v1.StandbyClusterReply.Verdict;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Repeats a request for a promotion or a demotion until it has a verdict, and reports its result. */
final class RoleChangeRunner {
    static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration COMPLETION = Duration.ofMinutes(2);

    private final Invocation invocation;
    private final ClusterClient client;
    private String preferred = "";
    private int failures;

    RoleChangeRunner(Invocation invocation, ClusterClient client) {
        this.invocation = invocation;
        this.client = client;
    }

    /** Sends the request again while the verdict is one of the given ones, or the agent does not respond. */
    Outcome<StandbyClusterReply> send(
            Function<StandbyClusterRequests, Outcome<StandbyClusterReply>> request,
            Duration limit,
            Set<Verdict> retried) {
        return invocation.fixedWait(limit).until(() -> sendOnce(request), outcome -> {
            if (outcome instanceof Outcome.Done<StandbyClusterReply> done) {
                return Optional.of(done.value())
                        .filter(reply -> retried.contains(reply.getVerdict()))
                        .map(StandbyClusterReply::getReason);
            }
            return outcome instanceof Outcome.Unknown<?> || outcome instanceof Outcome.Unreached<?>
                    ? outcome.obstacle()
                    : Optional.empty();
        });
    }

    private Outcome<StandbyClusterReply> sendOnce(
            Function<StandbyClusterRequests, Outcome<StandbyClusterReply>> request) {
        return client.status(STATUS_TIMEOUT).then(status -> {
            List<String> nodes = status.getMembersList().stream()
                    .filter(member ->
                            member.getReachable() && !member.getMember().getNonVoting())
                    .map(member -> member.getMember().getName())
                    .filter(DataNodes.names(status)::contains)
                    .toList();
            if (nodes.isEmpty() || status.getSource() != StatusSource.STATUS_SOURCE_QUORUM) {
                return new Outcome.Unreached<>("no majority of the agents with a data node is responding");
            }
            Outcome<StandbyClusterReply> outcome = request.apply(client.standbyCluster(
                    status, nodes.contains(preferred) ? preferred : nodes.get(failures % nodes.size())));
            if (!(outcome instanceof Outcome.Done<StandbyClusterReply> done)) {
                preferred = "";
                failures++;
            } else if (!done.value().getNode().isEmpty()) {
                preferred = done.value().getNode();
            }
            return outcome;
        });
    }

    static boolean isAccepted(StandbyClusterReply reply) {
        return reply.getVerdict() == Verdict.VERDICT_ACCEPTED || reply.getVerdict() == Verdict.VERDICT_ALREADY_DONE;
    }

    /** Reports a dry run or a refusal. */
    ExitCode unchanged(StandbyClusterReply reply, String hint) {
        reply.getFindingsList().forEach(invocation::progress);
        if (!isAccepted(reply)) {
            invocation.progress("clusterctl: refused: " + reply.getReason() + hint);
        }
        invocation.result(
                () -> json(reply, false, ""),
                () -> isAccepted(reply)
                        ? "the checks have passed, and nothing was changed; " + reply.getReason() + "\n"
                        : "");
        return isAccepted(reply) ? ExitCode.OK : ExitCode.REFUSED;
    }

    /** Waits until the agents have finished an accepted change. */
    ExitCode finish(
            StandbyClusterReply reply,
            Function<ClusterStatus, Optional<String>> obstacle,
            Function<ClusterStatus, String> result) {
        reply.getFindingsList().forEach(invocation::progress);
        ProgressWait wait = invocation.progressWait(COMPLETION);
        Outcome<ClusterStatus> outcome = wait.untilStatus(
                client,
                status -> {
                    wait.observe(status, status.getLease().getHolder());
                    return obstacle.apply(status);
                },
                reason -> {});
        return invocation.report(outcome, status -> {
            invocation.result(
                    () -> json(reply, true, status.getPrimary()),
                    () -> result.apply(status) + "; " + reply.getReason() + "\n");
            return ExitCode.OK;
        });
    }

    private static String json(StandbyClusterReply reply, boolean isDone, String primary) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field(
                    "verdict", reply.getVerdict().name().replace("VERDICT_", "").toLowerCase(Locale.ROOT));
            fields.field("done", isDone);
            fields.field("reason", reply.getReason());
            fields.texts("findings", reply.getFindingsList());
            fields.text(
                    "primary", Optional.of(isDone ? primary : reply.getNode()).filter(name -> !name.isEmpty()));
            fields.field("no_loss", reply.getNoLoss());
        }));
    }
}
