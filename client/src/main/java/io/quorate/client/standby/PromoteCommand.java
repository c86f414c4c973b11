package io.quorate.client.standby;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.DurationConverter;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.UsageException;
import io.quorate.common.status.WriteAvailability;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PromoteClusterRequest;
import io.quorate.proto.v1.StandbyClusterReply;
import io.quorate.proto.v1.StandbyClusterReply.Verdict;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Promotes a standby cluster, and waits until it accepts writes. */
@Command(
        name = "promote",
        sortOptions = false,
        description = {
            "Make this standby cluster accept writes.",
            "The command is refused while a source host is a primary, or answers with an error. Unless the source was demoted to follow this cluster, you must confirm that it stays off.",
            "The command is safe to repeat, and cancels a demotion whose primary is still running."
        },
        footer = {
            "  clusterctl standby-cluster promote --dry-run",
            "  clusterctl standby-cluster promote --wait 1min",
            "  clusterctl standby-cluster promote --source-is-off"
        })
final class PromoteCommand implements Callable<Integer> {
    /** A source that restarts as a standby is briefly silent, so the first replies are no reason to suggest a confirmation. */
    private static final int REPLIES_BEFORE_HINT = 10;

    private final Invocation invocation;

    @Option(
            names = "--source-is-off",
            description = "Confirm that no source host will accept writes again. If one does, there are two primaries.")
    private boolean isConfirmed;

    @Option(
            names = "--confirm",
            paramLabel = "CLUSTER",
            description = "Name of this cluster, to confirm the same as --source-is-off.")
    private @Nullable String confirmedCluster;

    @Option(
            names = "--ignore-unknown-role",
            description =
                    "Continue although a source host answers with an error, or still receives WAL. Make sure first that the source has no primary.")
    private boolean ignoresUnknownRole;

    @Option(
            names = "--accept-unlogged-loss",
            description =
                    "Continue although the source's unlogged tables may have rows, which this cluster does not have.")
    private boolean acceptsUnloggedLoss;

    @Option(
            names = "--to",
            paramLabel = "NODE",
            converter = NodeNameConverter.class,
            description = "Node that becomes the primary. Default: the one with the most WAL.")
    private String to = "";

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            description = "Wait this long for the source to be demoted, instead of refusing at once.")
    private @Nullable Duration wait;

    @Option(
            names = "--dry-run",
            description =
                    "Only check whether the promotion is possible, and what it would lose. While the source runs, show what the cutover will need.")
    private boolean isDryRun;

    private boolean isOutlookShown;
    private int unconfirmedReplies;

    PromoteCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            RoleChangeRunner runner = new RoleChangeRunner(invocation, client);
            if (confirmedCluster == null) {
                return promote(runner, isConfirmed).number();
            }
            return invocation
                    .report(invocation.statusFirst(client, RoleChangeRunner.PATIENCE), status -> {
                        if (!status.getCluster().equals(confirmedCluster)) {
                            throw new UsageException("invalid value \"" + confirmedCluster
                                    + "\" for --confirm: expected the name of the cluster, '" + status.getCluster()
                                    + "'");
                        }
                        return promote(runner, true);
                    })
                    .number();
        }
    }

    private ExitCode promote(RoleChangeRunner runner, boolean isSourceOff) {
        PromoteClusterRequest request = PromoteClusterRequest.newBuilder()
                .setRequestedBy(Requester.name())
                .setDryRun(isDryRun)
                .setSourceIsOff(isSourceOff)
                .setIgnoreUnknownRole(ignoresUnknownRole)
                .setAcceptUnloggedLoss(acceptsUnloggedLoss)
                .setTo(to)
                .build();
        // The source deletes its unlogged rows when it is demoted, so the refusal must come before the wait.
        if (wait != null
                && !acceptsUnloggedLoss
                && runner.send(
                                agent -> agent.promote(
                                        request.toBuilder().setDryRun(true).build()),
                                RoleChangeRunner.PATIENCE,
                                Set.of())
                        instanceof Outcome.Done<StandbyClusterReply> outlook
                && outlook.value().getNeedsAcceptUnloggedLoss()) {
            return runner.unchanged(outlook.value(), "");
        }
        // A confirmation must not wait out a running primary, because a network failure would then promote the cluster.
        Set<Verdict> retried = wait == null || isSourceOff
                ? Set.of(Verdict.VERDICT_NOT_YET)
                : Set.of(Verdict.VERDICT_NOT_YET, Verdict.VERDICT_NEEDS_CONFIRMATION, Verdict.VERDICT_REFUSED);
        return invocation.report(
                runner.send(
                        agent -> announce(agent.promote(request), retried),
                        wait == null ? invocation.timeout(RoleChangeRunner.PATIENCE) : wait,
                        retried),
                reply -> {
                    if (reply.getVerdict() == Verdict.VERDICT_NEEDS_CONFIRMATION) {
                        return isDryRun || !invocation.shell().canPrompt()
                                ? runner.unchanged(
                                        reply,
                                        "; make sure that the source stays off, and add --source-is-off or --confirm CLUSTER")
                                : prompt(runner, reply);
                    }
                    return isDryRun || !RoleChangeRunner.isAccepted(reply)
                            ? runner.unchanged(reply, "")
                            : runner.finish(
                                    reply,
                                    PromoteCommand::obstacle,
                                    status -> status.getPrimary() + " is the primary and accepts writes");
                });
    }

    /** Shows during a wait what the promotion needs, because the end of the wait would be too late. */
    private Outcome<StandbyClusterReply> announce(Outcome<StandbyClusterReply> outcome, Set<Verdict> retried) {
        if (outcome instanceof Outcome.Done<StandbyClusterReply> done
                && retried.contains(done.value().getVerdict())) {
            StandbyClusterReply reply = done.value();
            if (reply.getVerdict() == Verdict.VERDICT_REFUSED && !isOutlookShown) {
                isOutlookShown = true;
                reply.getFindingsList().forEach(invocation::progress);
            } else if (reply.getVerdict() == Verdict.VERDICT_NEEDS_CONFIRMATION
                    && ++unconfirmedReplies == REPLIES_BEFORE_HINT) {
                reply.getFindingsList().forEach(invocation::progress);
                invocation.progress(
                        "hint: if the source will not follow this cluster, make sure that it stays off, and repeat this command with --source-is-off");
            }
        }
        return outcome;
    }

    private ExitCode prompt(RoleChangeRunner runner, StandbyClusterReply reply) {
        reply.getFindingsList().forEach(invocation::progress);
        invocation.progress(reply.getReason());
        return Confirmation.isTyped(
                        invocation,
                        "A network partition looks the same. To confirm that the source stays off, type 'promote':",
                        "promote")
                ? promote(runner, true)
                : ExitCode.REFUSED;
    }

    private static Optional<String> obstacle(ClusterStatus status) {
        WriteAvailability writes = WriteAvailability.of(status);
        return writes.writes() == WriteAvailability.Writes.YES ? Optional.empty() : Optional.of(writes.reason());
    }
}
