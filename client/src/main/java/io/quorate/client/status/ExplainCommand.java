package io.quorate.client.status;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.client.output.JsonText;
import io.quorate.proto.v1.DecisionLog;
import io.quorate.proto.v1.LossExplanation;
import io.quorate.proto.v1.NodeExplanation;
import io.quorate.proto.v1.NumberedDecision;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Explains how the current primary was chosen, why a decision was made, or why a node would not become the next
 * primary.
 */
@Command(
        name = "explain",
        sortOptions = false,
        description = {
            "Show which rule made a decision, and on which facts.",
            "Without an argument, explain how the current primary was chosen. With an event number, explain that decision.",
            "With why-not NODE, show whether the node would be promoted if the primary failed now, and if not, why.",
            "With loss and the names of nodes or sites, show what would happen if they were all lost now."
        },
        footer = {"  clusterctl explain", "  clusterctl explain why-not n3", "  clusterctl explain loss n1 n3"})
public final class ExplainCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Invocation.SEARCHING_QUERY;
    private static final String WHY_NOT = "why-not";

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "EVENT|why-not|loss",
            description = "An event number, why-not or loss.")
    private @Nullable String subject;

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "NODE",
            description = "The node to explain, or the lost nodes and sites.")
    private List<String> names = new ArrayList<>();

    public ExplainCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if ("loss".equals(subject)) {
            return explainLoss().number();
        }
        if (names.size() > 1) {
            throw usageError("unexpected argument '" + names.get(1) + "'");
        }
        String node = names.isEmpty() ? null : names.get(0);
        boolean isAboutNode = WHY_NOT.equals(subject);
        if (isAboutNode != (node != null)) {
            throw usageError(isAboutNode ? "why-not requires a node name" : "unexpected argument '" + node + "'");
        }
        long number = subject == null || isAboutNode ? 0 : number(subject);
        try (ClusterClient client = invocation.connect()) {
            Duration timeout = invocation.timeout(TIMEOUT);
            ExitCode code = node == null
                    ? invocation.report(client.decisions(0, timeout), log -> printResult(log, number))
                    : invocation.report(client.explain(node, timeout), this::printResult);
            return code.number();
        }
    }

    private ExitCode explainLoss() {
        if (names.isEmpty()) {
            throw usageError("loss requires the names of nodes or sites");
        }
        try (ClusterClient client = invocation.connect()) {
            return invocation.report(
                    client.explainLoss(names, invocation.timeout(TIMEOUT))
                            .then(
                                    answer -> answer.hasPrediction()
                                            ? new Outcome.Done<>(answer)
                                            : new Outcome.Refused<LossExplanation>(
                                                    "no prediction is possible while the cluster has no established primary: see 'clusterctl status'")),
                    this::printResult);
        }
    }

    private ExitCode printResult(LossExplanation answer) {
        invocation.result(
                () -> JsonText.of(json -> json.object(fields -> LossText.write(fields, answer.getPrediction()))),
                () -> LossText.line(answer.getPrediction()) + "\n");
        return invocation.confirmed(answer.getSource(), "the prediction may be out of date");
    }

    private ExitCode printResult(NodeExplanation explanation) {
        invocation.result(() -> ExplanationText.json(explanation), () -> ExplanationText.text(explanation));
        return invocation.confirmed(explanation.getSource(), "the explanation may be out of date");
    }

    private ExitCode printResult(DecisionLog log, long number) {
        List<NumberedDecision> all = log.getDecisionsList();
        List<NumberedDecision> wanted = number == 0
                ? ChangeOfPrimary.of(all)
                : all.stream().filter(each -> each.getNumber() == number).toList();
        if (wanted.isEmpty() && number != 0) {
            invocation.progress("clusterctl: event " + number + " does not exist" + describeRetained(all));
            return ExitCode.USAGE;
        }
        DecisionText text = new DecisionText(invocation.style(), TimeOfDay.clock(invocation.isMachineReadable()));
        invocation.result(() -> text.json(wanted), () -> text.withFacts(wanted));
        return invocation.confirmed(log.getSource(), "later decisions may be missing");
    }

    private static String describeRetained(List<NumberedDecision> all) {
        return all.isEmpty()
                ? ": no events have been recorded yet"
                : ": the retained events are " + all.get(0).getNumber() + " to "
                        + all.getLast().getNumber();
    }

    private long number(String text) {
        if (!text.matches("[1-9][0-9]{0,17}")) {
            throw usageError("invalid value \"" + text + "\" for EVENT: expected an event number, loss or " + WHY_NOT);
        }
        return Long.parseLong(text);
    }

    private ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
