package io.quorate.client.detach;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.Timeouts;
import io.quorate.common.status.InstanceHints;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterRelease;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DiskFigures;
import io.quorate.proto.v1.ReleaseRequest;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Detaches the cluster from Quorate, which leaves the primary's data as an ordinary PostgreSQL data directory. */
@Command(
        name = "detach",
        sortOptions = false,
        description = {
            "Detach the cluster from Quorate, leaving the primary's data as an ordinary PostgreSQL data directory.",
            "All other nodes stay read-only. Clients cannot write until you start that server yourself."
        },
        footer = {"  clusterctl detach --dry-run", "  clusterctl detach", "  clusterctl detach --cancel"})
public final class DetachCommand implements Callable<Integer> {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);
    /** Limits the time without progress. The primary gives up on its shutdown after a minute without progress. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Invocation invocation;

    /** The latest known state of the detach, which outlasts the agents. */
    private ClusterRelease seen = ClusterRelease.getDefaultInstance();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--cancel",
            description =
                    "Cancel the detach and keep the cluster running. This is possible until the primary has stopped.")
    private boolean isCancelled;

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    public DetachCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (isCancelled && steps.isDryRun()) {
            throw new ParameterException(spec.commandLine(), "--cancel cannot be combined with --dry-run");
        }
        boolean mustAsk = !isCancelled && Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            return (isCancelled ? cancel(client) : release(client, mustAsk)).number();
        }
    }

    private ExitCode cancel(ClusterClient client) {
        return invocation.report(
                client.release(request().setCancel(true).build(), invocation.timeout(QUERY_TIMEOUT)), reply -> {
                    invocation.result(DetachText::cancelledJson, DetachText::cancelled);
                    return ExitCode.OK;
                });
    }

    private ExitCode release(ClusterClient client, boolean mustAsk) {
        Outcome<ClusterRelease> possible = client.release(
                        request().setDryRun(true).build(), invocation.atLeast(QUERY_TIMEOUT))
                .map(reply -> reply.getRelease());
        return invocation.report(
                possible,
                release -> invocation.report(
                        client.status(invocation.atLeast(QUERY_TIMEOUT)),
                        status -> release(client, status, release, mustAsk)));
    }

    private ExitCode release(ClusterClient client, ClusterStatus status, ClusterRelease planned, boolean mustAsk) {
        Optional<String> directory = directory(client, status, planned.getHolder());
        if (steps.isDryRun()) {
            invocation.result(
                    () -> DetachText.json(planned, directory, true, 0),
                    () -> DetachText.plan(status, planned, directory)
                            + "The cluster can be detached (dry run, nothing was changed).\n");
            return ExitCode.OK;
        }
        invocation.progress(DetachText.plan(status, planned, directory).stripTrailing());
        if (mustAsk && !Confirmation.isGiven(invocation, "Detach cluster " + status.getCluster() + " from Quorate?")) {
            return ExitCode.REFUSED;
        }
        invocation.continuesIfInterrupted("detach", "clusterctl detach --cancel");
        Timeouts waiting = Timeouts.of(invocation.timeout(TIMEOUT));
        return invocation.report(
                client.release(request().build(), invocation.atLeast(QUERY_TIMEOUT)),
                begun -> await(client, status, begun.getRelease(), directory, waiting));
    }

    private static ReleaseRequest.Builder request() {
        return ReleaseRequest.newBuilder().setRequestedBy(Requester.name());
    }

    /** Returns the path of the node's data directory, or empty if its agent does not report it. */
    private Optional<String> directory(ClusterClient client, ClusterStatus status, String node) {
        return client.check(status, node, invocation.atLeast(QUERY_TIMEOUT))
                        instanceof Outcome.Done<CheckNodeReply> done
                ? done.value().getDisksList().stream()
                        .filter(disk -> disk.getUse().equals("data"))
                        .map(DiskFigures::getPath)
                        .findFirst()
                : Optional.empty();
    }

    /** Polls until the detach has finished. The agents exit soon afterwards, so a late poll may get no response. */
    private ExitCode await(
            ClusterClient client,
            ClusterStatus status,
            ClusterRelease begun,
            Optional<String> directory,
            Timeouts waiting) {
        seen = begun;
        ProgressWait wait = invocation.progressWait(TIMEOUT);
        Supplier<ClusterStatus> poll = () -> {
            ClusterStatus now =
                    client.status(invocation.atLeast(QUERY_TIMEOUT)) instanceof Outcome.Done<ClusterStatus> done
                            ? done.value()
                            : ClusterStatus.getDefaultInstance();
            if (now.hasRelease()) {
                seen = now.getRelease();
            }
            wait.observe(now, begun.getHolder());
            return now;
        };
        // Trust only a confirmed status, because a node that was down may not know of the detach or its completion.
        Predicate<ClusterStatus> isKnown = now -> now.getSource() == StatusSource.STATUS_SOURCE_QUORUM;
        Predicate<ClusterStatus> isCancelled = isKnown.and(now -> !now.hasRelease());
        ClusterStatus last = wait.until(
                poll,
                now -> isCancelled.test(now) || seen.getIsFinished()
                        ? Optional.empty()
                        : Optional.of("the detach has not finished"));
        if (isCancelled.test(last)) {
            invocation.progress("clusterctl: the detach was cancelled by another request; the cluster keeps running");
            return ExitCode.REFUSED;
        }
        return printResult(status, seen, isKnown.test(last), directory, waiting);
    }

    private ExitCode printResult(
            ClusterStatus status, ClusterRelease last, boolean isKnown, Optional<String> directory, Timeouts waiting) {
        long elapsedMs = waiting.elapsed().toMillis();
        invocation.result(
                () -> DetachText.json(last, directory, false, elapsedMs),
                () -> isKnown || last.getIsFinished()
                        ? InstanceHints.forNode(status, last.getHolder(), DetachText.result(last, directory, elapsedMs))
                        : DetachText.unknownOutcome(last, elapsedMs));
        return last.getIsFinished() ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN;
    }
}
