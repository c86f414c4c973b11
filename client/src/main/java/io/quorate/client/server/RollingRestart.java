package io.quorate.client.server;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.LossOptions;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.model.AwaitedState;
import io.quorate.client.model.UnmetConditions;
import io.quorate.client.output.ProgressLine;
import io.quorate.common.RefusalCode;
import io.quorate.common.status.PendingSettings;
import io.quorate.common.status.RestartChecks;
import io.quorate.common.status.RollingRestartPlan;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PendingRestart;
import io.quorate.proto.v1.RestartServerReply;
import io.quorate.proto.v1.RestartServerRequest;
import io.quorate.proto.v1.ServerFigures;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Restarts one node after another, each as soon as the cluster can tolerate its absence. Stops at the first node that
 * does not come back.
 */
public final class RollingRestart {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);
    private static final String DONE = "";

    private final Invocation invocation;
    private final ClusterClient client;
    private final ClusterStatus status;
    private final RollingRestartPlan plan;
    private final boolean mayWritesWait;
    private final LossOptions losses;
    private final Timeouts clock = Timeouts.of(TIMEOUT);

    /** The primary's latest answer: a forecast after a check, and the result after its restart. */
    private boolean keepsTimeline;

    /**
     * Creates a rolling restart for the given plan.
     *
     * @param mayWritesWait true to restart a standby even if commits must wait for it
     */
    RollingRestart(
            Invocation invocation,
            ClusterClient client,
            ClusterStatus status,
            RollingRestartPlan plan,
            boolean mayWritesWait,
            LossOptions losses) {
        this.losses = losses;
        this.invocation = invocation;
        this.client = client;
        this.status = status;
        this.plan = plan;
        this.mayWritesWait = mayWritesWait;
    }

    /** Checks whether each node of the plan could be restarted now, without changing anything. */
    ExitCode check() {
        for (String node : plan.nodes()) {
            ExitCode code = invocation.report(possible(node), done -> ExitCode.OK);
            if (code != ExitCode.OK) {
                return code;
            }
        }
        return ExitCode.OK;
    }

    ExitCode run() {
        invocation.continuesIfInterrupted("restart of the current node (but of no further node)", "");
        try (RestartAnnouncement announcement = RestartAnnouncement.of(invocation, status, plan.nodes())) {
            return run(announcement);
        }
    }

    /** Restarts one standby as a step of another command, which prints its own result. */
    public static Outcome<String> restartStandby(
            Invocation invocation, ClusterClient client, ClusterStatus status, String node, boolean mayWritesWait) {
        RollingRestartPlan plan = RollingRestartPlan.of(status, node::equals, false, new PendingSettings(Map.of()));
        RollingRestart roll = new RollingRestart(invocation, client, status, plan, mayWritesWait, new LossOptions());
        try (RestartAnnouncement announcement = RestartAnnouncement.of(invocation, status, plan.nodes())) {
            return announcement
                    .unlessRefused(DONE)
                    .then(announced -> roll.awaitPossible(node))
                    .then(ready -> roll.restart(node));
        }
    }

    private ExitCode run(RestartAnnouncement announcement) {
        List<String> nodes = plan.nodes();
        int restarted = 0;
        Outcome<String> last = new Outcome.Done<>(DONE);
        while (restarted < nodes.size() && last.obstacle().isEmpty()) {
            String node = nodes.get(restarted);
            Outcome<String> result = plan.isAfterPrimary(restarted) ? awaitLowered(node) : new Outcome.Done<>(DONE);
            last = result.then(announcement::unlessRefused)
                    .then(lowered -> awaitPossible(node))
                    .then(announcement::unlessRefused)
                    .then(ready -> restart(node))
                    .then(back -> requireNewSettings(node));
            restarted += last.obstacle().isEmpty() ? 1 : 0;
        }
        ExitCode end = invocation.report(last, done -> ExitCode.OK);
        printResult(restarted, last.obstacle());
        return end;
    }

    /** Returns the text for what is known so far. */
    RestartText text() {
        return new RestartText(plan, keepsTimeline);
    }

    private void printResult(int restarted, Optional<String> obstacle) {
        RestartText text = text();
        long elapsedMs = clock.elapsed().toMillis();
        invocation.result(
                () -> text.json(false, restarted, obstacle, elapsedMs), () -> text.result(restarted, elapsedMs));
    }

    private boolean isSwitchedOver(String node) {
        return !plan.isInPlace() && plan.primary().equals(Optional.of(node));
    }

    /**
     * Waits until the node can be restarted. The previously restarted standby may already be streaming, but not be a
     * synchronous standby yet.
     */
    private Outcome<String> awaitPossible(String node) {
        Supplier<Outcome<Outcome<String>>> poll = () -> {
            Outcome<String> possible = possible(node);
            return requireSameEpoch().map(same -> possible);
        };
        return invocation
                .progressWaitOfEach(TIMEOUT)
                .until(
                        poll,
                        now -> now instanceof Outcome.Done<Outcome<String>> same
                                ? refusal(same.value())
                                : Optional.empty(),
                        reason -> printProgress("waiting", reason))
                .then(possible -> possible);
    }

    private Outcome<String> requireSameEpoch() {
        return client.status(QUERY_TIMEOUT, queryTimeout())
                .then(now -> refusedIf(RestartChecks.changedEpoch(status.getEpoch(), now.getEpoch())
                        .map(reason -> reason + ": check 'clusterctl status', and run the command again")));
    }

    private static Optional<String> refusal(Outcome<?> outcome) {
        return outcome instanceof Outcome.Refused ? outcome.obstacle() : Optional.empty();
    }

    private static Outcome<String> refusedIf(Optional<String> reason) {
        return reason.isPresent() ? new Outcome.Refused<>(reason.get()) : new Outcome.Done<>(DONE);
    }

    /**
     * Waits until the standby has replayed the WAL record of the primary's lowered parameters. A standby can start with
     * lower values only after that.
     */
    private Outcome<String> awaitLowered(String node) {
        String primary = plan.primary().orElse("");
        Optional<String> notReplayed = Optional.of(
                node + " has not yet replayed the lower parameter values with which " + primary + " was started");
        PendingSettings last = invocation
                .progressWaitOfEach(TIMEOUT)
                .until(
                        () -> pending(client, status),
                        now -> notReplayed.filter(reason -> !now.isLoweredWith(primary, plan.lowered())
                                && (now.isLoweredWith(node, plan.lowered())
                                        || !now.byNode().containsKey(node))));
        return refusedIf(RestartChecks.higherValues(primary, plan.lowered(), last)
                .or(() -> notReplayed.filter(reason -> last.isLoweredWith(node, plan.lowered()))));
    }

    /** Returns the parameters that are pending a restart on each node whose server responds. */
    static PendingSettings pending(ClusterClient client, ClusterStatus status) {
        Map<String, List<PendingRestart>> byNode = new HashMap<>();
        client.check(status, QUERY_TIMEOUT).forEach((name, answer) -> {
            if (answer.outcome() instanceof Outcome.Done<CheckNodeReply> done
                    && done.value().hasServer()) {
                byNode.put(name, done.value().getServer().getPendingRestartsList());
            }
        });
        return new PendingSettings(byNode);
    }

    private Outcome<String> possible(String node) {
        return isSwitchedOver(node)
                ? client.switchover(switchover(true), phase -> {}, queryTimeout())
                        .map(last -> DONE)
                : client.restart(status, node, request(true), queryTimeout()).map(reply -> noteReply(node, reply));
    }

    private String noteReply(String node, RestartServerReply reply) {
        if (plan.primary().equals(Optional.of(node))) {
            keepsTimeline = reply.getKeepsTimeline();
        }
        return DONE;
    }

    /**
     * Returns the timeout for a preliminary query. Like every step for one node, it gets the whole {@code --timeout},
     * but at least the default.
     */
    private Duration queryTimeout() {
        Duration requested = invocation.timeoutOfEach(QUERY_TIMEOUT);
        return requested.compareTo(QUERY_TIMEOUT) > 0 ? requested : QUERY_TIMEOUT;
    }

    private Outcome<String> restart(String node) {
        printProgress("restarting", node);
        if (isSwitchedOver(node)) {
            return retrying(node, this::switchOverOnce, code -> true).then(last -> switchedOver(node, last));
        }
        Supplier<Outcome<RestartServerReply>> once = () -> invocation
                .progressWaitOfEach(TIMEOUT)
                .call(client, node, limit -> client.restart(status, node, request(false), limit));
        return retrying(node, once, RefusalCode.RESTART_NOT_BEGUN::equals)
                .map(reply -> noteReply(node, reply))
                .map(done -> {
                    printProgress(
                            "restarted",
                            node
                                    + (plan.primary().equals(Optional.of(node))
                                            ? text().primaryIsBack()
                                            : " is streaming again"));
                    return DONE;
                });
    }

    /**
     * Performs a restart or switchover, and retries after a refusal that has changed nothing. Either can be refused
     * just after a successful check, because the primary reconnects all standbys when the previously restarted one
     * becomes synchronous.
     */
    private <T> Outcome<T> retrying(String node, Supplier<Outcome<T>> once, Predicate<RefusalCode> isRetried) {
        ProgressWait wait = invocation.progressWaitOfEach(TIMEOUT);
        Outcome<T> last = once.get();
        while (last.refusalCode().filter(isRetried).isPresent() && wait.pauseBeforeRetry()) {
            Outcome<String> possible = awaitPossible(node);
            last = possible.then(ready -> once.get());
            if (possible.obstacle().isPresent()) {
                break;
            }
        }
        return last;
    }

    private Outcome<SwitchoverProgress> switchOverOnce() {
        ProgressWait wait = invocation.progressWaitOfEach(TIMEOUT);
        Consumer<SwitchoverProgress> phases = wait.counting(this::printProgress);
        return wait.call(timeout -> client.switchover(switchover(false), phases, timeout));
    }

    private Outcome<String> requireNewSettings(String node) {
        ProgressWait wait = invocation.fixedWait(queryTimeout());
        Outcome<ServerFigures> last =
                wait.until(() -> serverStatistics(node, wait.requestTimeout(queryTimeout())), Outcome::obstacle);
        return last instanceof Outcome.Done<ServerFigures> done
                ? refusedIf(RestartChecks.earlierSettings(node, done.value()))
                : new Outcome.Unknown<>(node + " was restarted, but did not report which settings it uses: "
                        + last.obstacle().orElse(""));
    }

    private Outcome<ServerFigures> serverStatistics(String node, Duration limit) {
        return client.check(status, node, limit)
                .then(reply -> reply.hasServer()
                        ? new Outcome.Done<>(reply.getServer())
                        : new Outcome.Unknown<>(String.join("; ", reply.getUnknownList())));
    }

    /** Waits until the old primary, which was stopped for the switchover, is streaming as a standby. */
    private Outcome<String> switchedOver(String node, SwitchoverProgress last) {
        if (!last.getSucceeded()) {
            return new Outcome.Refused<>("the switchover failed: " + last.getDetail());
        }
        ProgressWait waiting = invocation.progressWaitOfEach(TIMEOUT);
        List<String> missing = waiting.until(() -> missing(node, waiting), ProgressWait::anyOf);
        if (!missing.isEmpty()) {
            return new Outcome.Refused<>("the switchover succeeded, but " + String.join("; ", missing));
        }
        printProgress(
                "restarted",
                node + " is streaming again, and " + last.getPrimary() + " is the primary on a new timeline");
        return new Outcome.Done<>(DONE);
    }

    private List<String> missing(String node, ProgressWait wait) {
        Outcome<ClusterStatus> polled = wait.status(client, QUERY_TIMEOUT);
        if (!(polled instanceof Outcome.Done<ClusterStatus> now)) {
            return List.of(polled.obstacle().orElseThrow());
        }
        wait.observe(now.value(), node);
        return UnmetConditions.of(now.value(), AwaitedState.parse("streaming=" + node));
    }

    private SwitchoverRequest switchover(boolean isDryRun) {
        return SwitchoverRequest.newBuilder()
                .setAcceptSlotLoss(losses.acceptsSlotLoss())
                .setAcceptUnloggedLoss(losses.acceptsUnloggedLoss())
                .setDryRun(isDryRun)
                .setRequestedBy(Requester.name())
                .build();
    }

    private RestartServerRequest request(boolean isDryRun) {
        return RestartServerRequest.newBuilder()
                .setDryRun(isDryRun)
                .setInPlace(plan.isInPlace())
                .setLetWritesWait(mayWritesWait)
                .setRequestedBy(Requester.name())
                .build();
    }

    private void printProgress(SwitchoverProgress phase) {
        if (!phase.getFinished()) {
            printProgress(phase.getPhase(), phase.getDetail());
        }
    }

    private void printProgress(String phase, String detail) {
        invocation.progress(ProgressLine.of(clock.elapsed().toMillis(), phase, detail));
    }
}
