package io.quorate.client.status;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.proto.v1.DecisionLog;
import io.quorate.proto.v1.NodeExplanation;
import io.quorate.proto.v1.NumberedDecision;
import java.time.Duration;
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
            "With why-not NODE, show whether the node would be promoted if the primary failed now, and if not, why."
        },
        footer = {"  clusterctl explain", "  clusterctl explain why-not n3"})
public final class ExplainCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final String WHY_NOT = "why-not";

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(index = "0", arity = "0..1", paramLabel = "EVENT|why-not", description = "An event number, or why-not.")
    private @Nullable String subject;

    @Parameters(index = "1", arity = "0..1", paramLabel = "NODE", description = "The node to explain, with why-not.")
    private @Nullable String node;

    public ExplainCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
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
                        + all.get(all.size() - 1).getNumber();
    }

    private long number(String text) {
        if (!text.matches("[1-9][0-9]{0,17}")) {
            throw usageError("invalid value \"" + text + "\" for EVENT: expected an event number or " + WHY_NOT);
        }
        return Long.parseLong(text);
    }

    private ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
