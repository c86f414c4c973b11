package io.quorate.client.standby;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Requester;
import io.quorate.client.model.DataNodes;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DemoteClusterRequest;
import io.quorate.proto.v1.StandbyCluster;
import io.quorate.proto.v1.StandbyClusterReply;
import io.quorate.proto.v1.StandbyClusterReply.Verdict;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Demotes the cluster, and waits until its source can be promoted. */
@Command(
        name = "demote",
        sortOptions = false,
        description = {
            "Stop the primary cleanly, and follow other hosts.",
            "For a site switchover, promote the other cluster afterwards. If that cluster already has a primary, the commits that it lacks are discarded here, and their WAL is retained.",
            "The command is safe to repeat. On a standby cluster, it changes the source."
        },
        footer = "  clusterctl standby-cluster demote --source host=e1,e2,e3")
final class DemoteCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--source",
            required = true,
            paramLabel = "CONNINFO",
            description =
                    "Hosts to follow, such as 'host=db1,db2,db3 port=5432'. No password is needed. If sslmode, sslrootcert, sslcert or sslkey is omitted, the value for the previous source stays.")
    private String source = "";

    @Option(
            names = "--source-stanza",
            paramLabel = "NAME",
            description = "The source's pgBackRest stanza, from which the nodes read backups and WAL.")
    private String stanza = "";

    @Option(
            names = "--source-repository",
            paramLabel = "DIRECTORY",
            description = "Directory with that stanza. Default: the repository in pgBackRest's configuration file.")
    private String repository = "";

    @Option(
            names = "--accept-slot-loss",
            description = "Drop the logical replication slots, which do not move to the source.")
    private boolean acceptsSlotLoss;

    @Option(
            names = "--accept-unlogged-loss",
            description = "Delete the rows of unlogged tables, which the source does not have.")
    private boolean acceptsUnloggedLoss;

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    DemoteCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        boolean mustAsk = Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            Outcome<ClusterStatus> format = FormatWait.await(invocation, client, FormatWait.STANDBY_CLUSTER_FORMAT);
            // If no agent has responded, the runner tries again.
            ExitCode code = format instanceof Outcome.Refused<ClusterStatus>
                    ? invocation.report(format, status -> ExitCode.REFUSED)
                    : demote(new RoleChangeRunner(invocation, client), mustAsk, "");
            return code.number();
        }
    }

    private ExitCode demote(RoleChangeRunner runner, boolean mustAsk, String confirmedPlan) {
        DemoteClusterRequest request = DemoteClusterRequest.newBuilder()
                .setRequestedBy(Requester.name())
                .setDryRun(mustAsk || steps.isDryRun())
                .setSource(source)
                .setStanza(stanza)
                .setRepository(repository)
                .setAcceptSlotLoss(acceptsSlotLoss)
                .setAcceptUnloggedLoss(acceptsUnloggedLoss)
                .setConfirmedPlan(confirmedPlan)
                .build();
        return invocation.report(
                runner.send(
                        agent -> agent.demote(request),
                        invocation.timeout(RoleChangeRunner.PATIENCE),
                        Set.of(Verdict.VERDICT_NOT_YET)),
                reply -> {
                    if (steps.isDryRun() || !RoleChangeRunner.isAccepted(reply)) {
                        return runner.unchanged(reply, "");
                    }
                    return mustAsk && reply.getVerdict() == Verdict.VERDICT_ACCEPTED
                            ? prompt(runner, reply)
                            : runner.finish(
                                    reply,
                                    DemoteCommand::obstacle,
                                    status -> status.getCluster() + " is a standby cluster"
                                            + (hasSourceCaughtUp(status.getStandby())
                                                            && !status.getStandby()
                                                                    .getUpstream()
                                                                    .getPrimary()
                                                    ? ", and "
                                                            + status.getStandby()
                                                                    .getUpstream()
                                                                    .getAddress() + " has all its WAL"
                                                    : ""));
                });
    }

    private ExitCode prompt(RoleChangeRunner runner, StandbyClusterReply plan) {
        plan.getFindingsList().forEach(invocation::progress);
        invocation.progress(plan.getReason());
        return Confirmation.isGiven(invocation, "Demote this cluster?")
                ? demote(runner, false, plan.getReason())
                : ExitCode.REFUSED;
    }

    /** Waits for a node that points at the source, because only such a node shows the demotion to it. */
    private static Optional<String> obstacle(ClusterStatus status) {
        if (status.getStandby().getPhase() != StandbyCluster.Phase.PHASE_FOLLOWING) {
            return Optional.of("the primary has not shut down yet");
        }
        boolean isVisible = status.getMembersList().stream()
                .filter(member -> member.getReachable())
                .map(member -> member.getStatus().getUpstream())
                .anyMatch(upstream ->
                        !upstream.isEmpty() && !DataNodes.names(status).contains(upstream));
        if (status.getStandby().getUpstream().getPrimary()) {
            return Optional.empty();
        }
        if (status.getStandby().hasDemotedAt() && !hasSourceCaughtUp(status.getStandby())) {
            return Optional.of("the primary has stopped, but the source has not received its last WAL yet");
        }
        return isVisible
                ? Optional.empty()
                : Optional.of("the primary has stopped, but no node follows the source yet");
    }

    /** Returns true if a source host has the shutdown checkpoint. Other cluster managers promote without checking that. */
    private static boolean hasSourceCaughtUp(StandbyCluster standby) {
        return standby.hasDemotedAt()
                && standby.getUpstream().getPosition().getTimeline()
                        >= standby.getDemotedAt().getTimeline()
                && Long.compareUnsigned(
                                standby.getUpstream().getPosition().getLsn(),
                                standby.getDemotedAt().getLsn())
                        > 0;
    }
}
