package io.quorate.client.server;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.model.AwaitedState;
import io.quorate.client.model.Shortfall;
import io.quorate.client.output.ProgressLine;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PendingRestart;
import io.quorate.proto.v1.RestartServerRequest;
import io.quorate.proto.v1.ServerFigures;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Restarts one node after the other, each as soon as the cluster can do without it. The first that does not come back ends it. */
final class RollingRestart {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration QUESTION = Duration.ofSeconds(10);
    private static final String DONE = "";

    private final Invocation invocation;
    private final ClusterClient client;
    private final ClusterStatus status;
    private final RollPlan plan;
    private final boolean mayWritesWait;
    private final Timeouts clock = Timeouts.of(TIMEOUT);

    /** @param mayWritesWait also while a standby restarts that they cannot do without */
    RollingRestart(
            Invocation invocation, ClusterClient client, ClusterStatus status, RollPlan plan, boolean mayWritesWait) {
        this.invocation = invocation;
        this.client = client;
        this.status = status;
        this.plan = plan;
        this.mayWritesWait = mayWritesWait;
    }

    /** Whether each of them could be restarted now; changes nothing. */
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
        List<String> nodes = plan.nodes();
        int restarted = 0;
        Outcome<String> last = new Outcome.Done<>(DONE);
        while (restarted < nodes.size() && last.obstacle().isEmpty()) {
            String node = nodes.get(restarted);
            Outcome<String> told = plan.isAfterPrimary(restarted) ? awaitLowered(node) : new Outcome.Done<>(DONE);
            last = told.then(lowered -> awaitPossible(node))
                    .then(ready -> restart(node))
                    .then(back -> requireItsSettings(node));
            restarted += last.obstacle().isEmpty() ? 1 : 0;
        }
        ExitCode end = invocation.report(last, done -> ExitCode.OK);
        tellResult(restarted, last.obstacle());
        return end;
    }

    private void tellResult(int restarted, Optional<String> obstacle) {
        RestartText text = new RestartText(plan);
        long elapsedMs = clock.elapsed().toMillis();
        invocation.result(
                () -> text.json(false, restarted, obstacle, elapsedMs), () -> text.result(restarted, elapsedMs));
    }

    private boolean isSwitchedOver(String node) {
        return !plan.isInPlace() && plan.primary().equals(Optional.of(node));
    }

    /** The one before may stream, and not count yet for those who write. */
    private Outcome<String> awaitPossible(String node) {
        Timeouts patience = Timeouts.of(invocation.timeoutOfEach(TIMEOUT));
        String told = "";
        Outcome<String> possible = possible(node);
        while (possible instanceof Outcome.Refused<String> refused && patience.rest()) {
            if (!refused.reason().equals(told)) {
                told = refused.reason();
                tell("waiting", told);
            }
            possible = possible(node);
        }
        return possible;
    }

    /** A standby starts with less than it had only when it has replayed that its primary did. */
    private Outcome<String> awaitLowered(String node) {
        Timeouts patience = Timeouts.of(invocation.timeoutOfEach(TIMEOUT));
        String primary = plan.primary().orElse("");
        PendingSettings now;
        do {
            now = pending(client, status);
            if (now.isLoweredWith(primary, plan.lowered())) {
                return new Outcome.Refused<>(primary + " was restarted, and PostgreSQL did not start with less "
                        + String.join(", ", new TreeSet<>(plan.lowered())) + ": its log says why");
            }
        } while ((now.isLoweredWith(node, plan.lowered()) || !now.byNode().containsKey(node)) && patience.rest());
        return now.isLoweredWith(node, plan.lowered())
                ? new Outcome.Refused<>(node + " has not replayed yet with how much " + primary + " was started")
                : new Outcome.Done<>(DONE);
    }

    /** Of the nodes whose server answers. */
    static PendingSettings pending(ClusterClient client, ClusterStatus status) {
        Map<String, List<PendingRestart>> byNode = new HashMap<>();
        client.check(status, QUESTION).forEach((name, answer) -> {
            if (answer.outcome() instanceof Outcome.Done<CheckNodeReply> done
                    && done.value().hasServer()) {
                byNode.put(name, done.value().getServer().getPendingRestartsList());
            }
        });
        return new PendingSettings(byNode);
    }

    private Outcome<String> possible(String node) {
        return isSwitchedOver(node)
                ? client.switchover(switchover(true), phase -> {}, question()).map(last -> DONE)
                : client.restart(status, node, request(true), question()).map(reply -> DONE);
    }

    /** What is done with one node has as long as was typed, also what is asked before. */
    private Duration question() {
        Duration typed = invocation.timeoutOfEach(QUESTION);
        return typed.compareTo(QUESTION) > 0 ? typed : QUESTION;
    }

    private Outcome<String> restart(String node) {
        tell("restarting", node);
        Duration timeout = invocation.timeoutOfEach(TIMEOUT);
        if (isSwitchedOver(node)) {
            return switchOver(node, timeout).then(last -> switchedOver(node, last));
        }
        return invocation
                .progressWaitOfEach(TIMEOUT)
                .call(client, node, limit -> client.restart(status, node, request(false), limit))
                .map(reply -> {
                    tell(
                            "restarted",
                            node + (plan.primary().equals(Optional.of(node)) ? " writes again" : " streams again"));
                    return DONE;
                });
    }

    /**
     * What was possible a moment ago may be refused: the standby before has just come to count for those who write, and for that the primary
     * has every standby connect anew. A refusal changes nothing.
     */
    private Outcome<SwitchoverProgress> switchOver(String node, Duration timeout) {
        Timeouts patience = Timeouts.of(timeout);
        Outcome<SwitchoverProgress> last = switchOverOnce();
        while (last instanceof Outcome.Refused<SwitchoverProgress> && patience.rest()) {
            last = awaitPossible(node).then(ready -> switchOverOnce());
        }
        return last;
    }

    private Outcome<SwitchoverProgress> switchOverOnce() {
        ProgressWait wait = invocation.progressWaitOfEach(TIMEOUT);
        Consumer<SwitchoverProgress> phases = wait.counting(this::tell);
        return wait.call(timeout -> client.switchover(switchover(false), phases, timeout));
    }

    /** A server that does not start with new settings is started with earlier ones: the next nodes would fare no better. */
    private Outcome<String> requireItsSettings(String node) {
        Timeouts patience = Timeouts.of(question());
        Outcome<ServerFigures> told;
        do {
            told = figures(node, patience.left());
        } while (told.obstacle().isPresent() && patience.rest());
        if (!(told instanceof Outcome.Done<ServerFigures> done)) {
            return new Outcome.Unknown<>(node + " was restarted, and does not say with which settings: "
                    + told.obstacle().orElse(""));
        }
        String refusal = done.value().getSettingsRefusal();
        return refusal.isEmpty()
                ? new Outcome.Done<>(DONE)
                : new Outcome.Refused<>(node + " was restarted with earlier settings, version "
                        + done.value().getSettingsVersion() + ": " + refusal);
    }

    private Outcome<ServerFigures> figures(String node, Duration limit) {
        return client.check(status, node, limit)
                .then(reply -> reply.hasServer()
                        ? new Outcome.Done<>(reply.getServer())
                        : new Outcome.Unknown<>(String.join("; ", reply.getUnknownList())));
    }

    /** The old primary's server was stopped for the switchover, and comes back as a standby's. */
    private Outcome<String> switchedOver(String node, SwitchoverProgress last) {
        if (!last.getSucceeded()) {
            return new Outcome.Refused<>("the switchover has failed: " + last.getDetail());
        }
        ProgressWait patience = invocation.progressWaitOfEach(TIMEOUT);
        List<String> missing;
        do {
            missing = missing(node, patience);
        } while (!missing.isEmpty() && patience.rest());
        if (!missing.isEmpty()) {
            return new Outcome.Refused<>("after the switchover " + String.join("; ", missing));
        }
        tell("restarted", node + " streams again, " + last.getPrimary() + " is primary");
        return new Outcome.Done<>(DONE);
    }

    private List<String> missing(String node, ProgressWait wait) {
        if (!(client.status(wait.forOne(QUESTION)) instanceof Outcome.Done<ClusterStatus> now)) {
            return List.of("no agent answers");
        }
        wait.observe(now.value(), node);
        return Shortfall.of(now.value(), AwaitedState.parse("streaming=" + node));
    }

    private static SwitchoverRequest switchover(boolean isDryRun) {
        return SwitchoverRequest.newBuilder()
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

    private void tell(SwitchoverProgress phase) {
        if (!phase.getFinished()) {
            tell(phase.getPhase(), phase.getDetail());
        }
    }

    private void tell(String phase, String detail) {
        invocation.progress(ProgressLine.of(clock.elapsed().toMillis(), phase, detail));
    }
}
