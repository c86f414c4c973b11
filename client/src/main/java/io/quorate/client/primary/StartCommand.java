package io.quorate.client.primary;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.model.AwaitedState;
import io.quorate.client.model.UnmetConditions;
import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.common.OperationCode;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PauseState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;

/** Starts a stopped cluster, and waits until it is healthy. */
@Command(
        name = "start",
        sortOptions = false,
        description = {
            "Start a cluster that was stopped with 'clusterctl stop', and wait until it is healthy.",
            "A majority of the agents must be running. The previous primary is preferred, and automatic failover is enabled."
        },
        footer = "  clusterctl start")
public final class StartCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    public StartCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        ProgressWait wait = invocation.progressWait(TIMEOUT);
        Consumer<String> print = obstacle -> invocation.progress("clusterctl: waiting, because " + obstacle);
        try (ClusterClient client = invocation.connect()) {
            // After a reboot of all hosts, the agents may still be starting.
            Outcome<ClusterStatus> quorum = wait.untilStatus(client, status -> Optional.empty(), print);
            if (quorum instanceof Outcome.Unknown<ClusterStatus> none) {
                quorum = new Outcome.Unreached<>(none.reason() + ": start the agents; nothing was changed");
            }
            return invocation
                    .report(
                            quorum.then(status -> start(client, status)),
                            started -> printResult(wait.untilStatus(client, StartCommand::obstacle, print)))
                    .number();
        }
    }

    private Outcome<PauseState> start(ClusterClient client, ClusterStatus status) {
        if (status.getFormatVersion() >= FormatWait.PAUSE_FORMAT) {
            return client.start(Requester.name(), invocation.atLeast(REQUEST_TIMEOUT));
        }
        // Such a cluster cannot be stopped, and an earlier agent would take the request for a resume.
        return status.getPause().getKind() == PauseState.Kind.KIND_PAUSED
                ? new Outcome.Refused<>("the cluster is not stopped, but paused: run 'clusterctl resume'")
                : new Outcome.Done<>(status.getPause());
    }

    /** A cluster whose start interrupted the stop looks healthy until its primary has shut down. */
    private static Optional<String> obstacle(ClusterStatus status) {
        if (status.getPause().getStopped()) {
            return Optional.empty();
        }
        List<String> stopping = status.getMembersList().stream()
                .filter(member -> member.getReachable()
                        && member.getStatus().getOperationCode().equals(OperationCode.STOP.id()))
                .map(member -> member.getMember().getName() + " is still shutting down")
                .toList();
        return ProgressWait.anyOf(stopping)
                .or(() -> ProgressWait.anyOf(UnmetConditions.of(status, AwaitedState.parse("healthy"))));
    }

    private ExitCode printResult(Outcome<ClusterStatus> end) {
        if (!(end instanceof Outcome.Done<ClusterStatus> done)) {
            invocation.progress("clusterctl: the cluster was started, but is not healthy yet: "
                    + end.obstacle().orElse("") + "; see 'clusterctl status'");
            return ExitCode.NOT_REACHED;
        }
        if (done.value().getPause().getStopped()) {
            return invocation.report(
                    new Outcome.Refused<>("the cluster was stopped again by "
                            + done.value().getPause().getRequestedBy()),
                    _ -> ExitCode.REFUSED);
        }
        String primary = done.value().getPrimary();
        invocation.result(
                () -> JsonText.of(json -> json.object(fields -> {
                    fields.field("stopped", false);
                    fields.field("primary", DisplayNames.orNull(primary));
                })),
                () -> SourceStatus.isFollowing(done.value())
                        ? "started: the standby cluster is healthy\n"
                        : "started: " + primary + " is the primary, and the cluster is healthy\n");
        return ExitCode.OK;
    }
}
