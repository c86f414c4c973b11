package io.quorate.client.apply;

import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.LossOption;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.client.output.JsonText;
import io.quorate.client.settings.PendingText;
import io.quorate.client.settings.SettingsText;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.PendingRestart;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Validates all parts of a file, and then applies them in turn. A run is not atomic, but it can be repeated. */
final class ApplyRun {
    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(3);

    private final Target target;
    private final Invocation invocation;
    private final boolean isDryRun;
    private final boolean isConfirmed;
    private final boolean isLossAccepted;

    /** The changes whose refusal may end with the changes of sites and upstreams in the other parts. */
    private final Set<Change> placing = new HashSet<>();

    private boolean isDeclined;

    ApplyRun(Target target, boolean isDryRun, boolean isConfirmed, boolean isLossAccepted) {
        this.target = target;
        this.invocation = target.invocation();
        this.isDryRun = isDryRun;
        this.isConfirmed = isConfirmed;
        this.isLossAccepted = isLossAccepted;
    }

    ExitCode run(ClusterFile file) {
        List<Step> steps = new ArrayList<>(List.of(new SettingsStep(target, file)));
        file.entries("members").values().forEach(member -> steps.add(new MemberStep(target, file, member)));
        steps.add(new PolicyStep(target, file));
        steps.removeIf(step -> step.difference().isEmpty());
        return invocation.report(plan(steps), changes -> {
            if (!accepts(changes)) {
                return mayPrompt() ? ExitCode.REFUSED : ExitCode.USAGE;
            }
            if (isDryRun) {
                print(changes, true);
                return changes.isEmpty() ? ExitCode.OK : ExitCode.DRIFT;
            }
            return apply(changes);
        });
    }

    /**
     * Validates every step. A step that is refused may need the sites or upstreams of another step, as a preferred site
     * needs a member in it. It then comes last, and is validated again when its turn comes.
     */
    private Outcome<List<Change>> plan(List<Step> steps) {
        Map<Step, Outcome<Change>> plans = new LinkedHashMap<>();
        steps.forEach(step -> plans.put(step, step.plan()));
        boolean isPlacementChanging = plans.entrySet().stream()
                .anyMatch(plan -> plan.getKey().changesPlacement() && plan.getValue() instanceof Outcome.Done<Change>);
        List<Change> changes = new ArrayList<>();
        List<Change> postponed = new ArrayList<>();
        for (Map.Entry<Step, Outcome<Change>> plan : plans.entrySet()) {
            Step step = plan.getKey();
            if (plan.getValue() instanceof Outcome.Done<Change> done) {
                changes.add(done.value());
                if (step.mayDependOnPlacement()) {
                    placing.add(done.value());
                }
            } else if (isPlacementChanging
                    && step.mayDependOnPlacement()
                    && plan.getValue() instanceof Outcome.Refused<Change> refused) {
                target.note("to be checked again after the other changes of sites and upstreams: " + refused.reason());
                postponed.add(new Change(
                        step.difference(),
                        List.of(),
                        List.of(),
                        () -> step.plan().then(this::confirmAndApply)));
            } else {
                return plan.getValue().map(List::of);
            }
        }
        changes.addAll(postponed);
        placing.addAll(postponed);
        changes.removeIf(change -> change.difference().isEmpty());
        return new Outcome.Done<>(changes);
    }

    private Outcome<Change> confirmAndApply(Change change) {
        isDeclined = !accepts(List.of(change));
        return isDeclined
                ? new Outcome.Refused<>("the change was not confirmed")
                : change.request().get().map(reply -> change);
    }

    /** Prints the warnings, and returns true if there are none or the operator accepts them. */
    private boolean accepts(List<Change> changes) {
        all(changes, Change::warnings).forEach(warning -> target.note("warning: " + warning));
        List<String> refusals = new ArrayList<>();
        if (!isLossAccepted && !all(changes, Change::losses).isEmpty()) {
            refusals.add(LossOption.REFUSAL);
        }
        if (!isConfirmed && !all(changes, Change::weakenings).isEmpty()) {
            refusals.add("cannot ask for confirmation without a terminal: add --yes");
        }
        if (refusals.isEmpty() || isDryRun) {
            return true;
        }
        invocation.progress(differences(changes).stripTrailing());
        if (mayPrompt()) {
            return Confirmation.isGiven(invocation, "Continue?");
        }
        refusals.forEach(target::note);
        return false;
    }

    private boolean mayPrompt() {
        return !isConfirmed && invocation.shell().canPrompt();
    }

    /** A change of placement that was valid alone can be refused after another one. It is then repeated after the remaining ones. */
    private ExitCode apply(List<Change> changes) {
        Deque<Change> remaining = new ArrayDeque<>(changes);
        List<Change> done = new ArrayList<>();
        int refusalsInRow = 0;
        while (!remaining.isEmpty()) {
            Change change = remaining.removeFirst();
            Outcome<?> outcome = change.request().get();
            boolean mayBeTooEarly = outcome instanceof Outcome.Refused<?> && placing.contains(change) && !isDeclined;
            if (mayBeTooEarly && refusalsInRow < remaining.size()) {
                refusalsInRow++;
                remaining.addLast(change);
                continue;
            }
            ExitCode end = invocation.report(outcome, reply -> ExitCode.OK);
            if (end != ExitCode.OK) {
                print(done, false);
                return end;
            }
            done.add(change);
            refusalsInRow = 0;
        }
        print(changes, true);
        return ExitCode.OK;
    }

    private void print(List<Change> changes, boolean isComplete) {
        SortedMap<String, List<PendingRestart>> pending = new TreeMap<>();
        target.client().check(target.status(), CHECK_TIMEOUT).forEach((node, answer) -> {
            if (answer.outcome() instanceof Outcome.Done<CheckNodeReply> done) {
                pending.put(node, done.value().getServer().getPendingRestartsList());
            }
        });
        pending.values().removeIf(List::isEmpty);
        invocation.result(
                () -> JsonText.of(json -> json.object(fields -> {
                    fields.field("changed", !isDryRun && !changes.isEmpty());
                    fields.field("drift", !isComplete || (isDryRun && !changes.isEmpty()));
                    fields.texts(
                            "removed",
                            all(changes, change -> change.difference().removed()));
                    fields.texts(
                            "added", all(changes, change -> change.difference().added()));
                    fields.texts("warnings", all(changes, Change::warnings));
                    fields.texts("restart_needed", pending.keySet());
                })),
                () -> differences(changes) + summary(changes, isComplete) + "\n");
        pending.forEach((node, parameters) -> target.note(node + " needs a restart for " + PendingText.of(parameters)));
        if (!pending.isEmpty()) {
            target.note("nothing was restarted: run 'clusterctl restart --pending' to apply these parameters");
        }
    }

    private String summary(List<Change> changes, boolean isComplete) {
        if (!isComplete) {
            return (changes.isEmpty() ? "the file was not applied" : "only these changes were made")
                    + ": run the command again to continue";
        }
        if (changes.isEmpty()) {
            return "nothing to change: the cluster matches the file";
        }
        return isDryRun ? "the cluster differs from the file; nothing was changed" : "the cluster now matches the file";
    }

    private String differences(List<Change> changes) {
        SettingsText text = new SettingsText(invocation.style(), TimeOfDay.clock(false));
        return changes.stream()
                .map(change -> text.difference(change.difference()))
                .collect(Collectors.joining());
    }

    private static List<String> all(List<Change> changes, Function<Change, List<String>> lines) {
        return changes.stream().map(lines).flatMap(List::stream).toList();
    }
}
