package io.quorate.client.status;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.proto.v1.DecisionLog;
import io.quorate.proto.v1.NumberedDecision;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Lists the cluster's event log. */
@Command(
        name = "events",
        sortOptions = false,
        description = "List the decisions of the agents and the requests of operators, oldest first.",
        footer = {"  clusterctl events --last 100", "  clusterctl events --follow"})
public final class EventsCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Invocation.SEARCHING_QUERY;
    private static final long PAUSE_MS = 1000;

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--follow", description = "Keep printing new events until interrupted.")
    private boolean follows;

    @Option(
            names = "--last",
            paramLabel = "COUNT",
            description = "Number of recent events to show; 0 shows all retained events. Default: 30.")
    private int last = 30;

    public EventsCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (last < 0) {
            throw new ParameterException(
                    spec.commandLine(), "invalid value \"" + last + "\" for --last: expected 0 or more");
        }
        try (ClusterClient client = invocation.connect()) {
            Outcome<DecisionLog> first = client.decisions(0, invocation.timeout(TIMEOUT));
            ExitCode code = invocation.report(first, this::printResult);
            if (follows && first instanceof Outcome.Done<DecisionLog> done) {
                follow(client, done.value());
            }
            return code.number();
        }
    }

    private ExitCode printResult(DecisionLog log) {
        List<NumberedDecision> all = log.getDecisionsList();
        List<NumberedDecision> latest = last == 0 ? all : all.subList(Math.max(0, all.size() - last), all.size());
        invocation.result(() -> text().json(latest), () -> text().table(latest));
        return invocation.confirmed(log.getSource(), "later decisions may be missing");
    }

    /**
     * Prints new events until the thread is interrupted or stdout is closed. A failed poll loses no events, because the
     * next poll resumes after the last event number.
     */
    private void follow(ClusterClient client, DecisionLog seen) {
        long after = lastNumber(seen, 0);
        try {
            while (!invocation.shell().out().checkError()) {
                TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
                Outcome<DecisionLog> next = client.decisions(after, invocation.timeoutOfEach(TIMEOUT));
                if (next instanceof Outcome.Done) {
                    // A cluster without new events is no reason for a message, but one that does not respond is.
                    invocation.restartClock();
                }
                if (next instanceof Outcome.Done<DecisionLog> done
                        && done.value().getDecisionsCount() > 0) {
                    List<NumberedDecision> more = done.value().getDecisionsList();
                    invocation.result(() -> text().json(more), () -> text().lines(more));
                    after = lastNumber(done.value(), after);
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static long lastNumber(DecisionLog log, long otherwise) {
        int count = log.getDecisionsCount();
        return count == 0 ? otherwise : log.getDecisions(count - 1).getNumber();
    }

    private DecisionText text() {
        return new DecisionText(invocation.style(), TimeOfDay.clock(invocation.isMachineReadable()));
    }
}
