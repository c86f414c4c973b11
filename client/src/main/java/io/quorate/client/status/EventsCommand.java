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

/** Lists what was decided. */
@Command(
        name = "events",
        sortOptions = false,
        description = "Lists what the agents decided and operators asked for, the oldest first.",
        footer = {"  clusterctl events --last 100", "  clusterctl events --follow"})
public final class EventsCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final long PAUSE_MS = 1000;

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--follow", description = "Go on with what is decided from now on, until interrupted.")
    private boolean follows;

    @Option(
            names = "--last",
            paramLabel = "COUNT",
            defaultValue = "30",
            description = "How many to begin with (standard: 30); 0: all that are kept.")
    private int last;

    public EventsCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (last < 0) {
            throw new ParameterException(spec.commandLine(), "--last is " + last + ", expected 0 or more");
        }
        try (ClusterClient client = invocation.connect()) {
            Outcome<DecisionLog> first = client.decisions(0, invocation.timeout(TIMEOUT));
            ExitCode code = invocation.report(first, this::tell);
            if (follows && first instanceof Outcome.Done<DecisionLog> done) {
                follow(client, done.value());
            }
            return code.number();
        }
    }

    private ExitCode tell(DecisionLog log) {
        List<NumberedDecision> all = log.getDecisionsList();
        List<NumberedDecision> latest = last == 0 ? all : all.subList(Math.max(0, all.size() - last), all.size());
        invocation.result(() -> text().json(latest), () -> text().table(latest));
        return invocation.confirmed(log.getSource(), "later decisions may be missing");
    }

    /** Ends when the thread is interrupted, or nobody reads stdout any more. A moment without an answer is none without an event. */
    private void follow(ClusterClient client, DecisionLog seen) {
        long after = lastNumber(seen, 0);
        try {
            while (!invocation.shell().out().checkError()) {
                TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
                Outcome<DecisionLog> next = client.decisions(after, invocation.timeoutOfEach(TIMEOUT));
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
        return new DecisionText(invocation.style(), TimeOfDay.clock(invocation.isForPrograms()));
    }
}
