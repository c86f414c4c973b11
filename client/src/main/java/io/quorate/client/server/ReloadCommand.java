package io.quorate.client.server;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.model.DataNodes;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ReloadServerReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Reloads the PostgreSQL configuration. */
@Command(
        name = "reload",
        sortOptions = false,
        description = {
            "Reload the PostgreSQL configuration, including your own files on each node.",
            "Show which parameters require a restart. If pg_hba.conf has an invalid rule, the previous rules stay in effect. For the agent configuration file, use 'quorate-agent reload'."
        },
        footer = {"  clusterctl reload", "  clusterctl reload n2"})
public final class ReloadCommand implements Callable<Integer> {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Invocation invocation;

    @Parameters(
            arity = "0..1",
            paramLabel = "NODE",
            converter = NodeNameConverter.class,
            description = "Reload only this node. Default: all data nodes.")
    private String node = "";

    @Option(names = "--dry-run", description = "Only show which nodes would be reloaded.")
    private boolean isDryRun;

    public ReloadCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            invocation.statusFirst(client, STATUS_TIMEOUT).then(this::chosen),
                            chosen -> reload(client, chosen))
                    .number();
        }
    }

    private record Selection(ClusterStatus status, List<String> nodes) {}

    private Outcome<Selection> chosen(ClusterStatus status) {
        List<String> all = DataNodes.names(status);
        if (node.isEmpty()) {
            return new Outcome.Done<>(new Selection(status, all));
        }
        return all.contains(node)
                ? new Outcome.Done<>(new Selection(status, List.of(node)))
                : new Outcome.Invalid<>("invalid value \"" + node + "\" for NODE: expected one of the data nodes "
                        + String.join(", ", all));
    }

    private ExitCode reload(ClusterClient client, Selection chosen) {
        if (isDryRun) {
            List<ReloadText.Answer> none = chosen.nodes().stream()
                    .map(name -> new ReloadText.Answer(name, "dry run", List.of()))
                    .toList();
            invocation.result(() -> ReloadText.json(none), () -> ReloadText.possible(chosen.nodes()));
            return ExitCode.OK;
        }
        List<ReloadText.Answer> answers = new ArrayList<>();
        ExitCode end = ExitCode.OK;
        Map<String, Outcome<ReloadServerReply>> outcomes = client.reload(
                chosen.status(), Set.copyOf(chosen.nodes()), Requester.name(), invocation.timeout(TIMEOUT));
        for (Map.Entry<String, Outcome<ReloadServerReply>> each : outcomes.entrySet()) {
            ExitCode code = each.getValue().accept(new Entry(each.getKey(), answers));
            end = end == ExitCode.OK ? code : end;
        }
        invocation.result(() -> ReloadText.json(answers), () -> ReloadText.table(answers));
        return end;
    }

    /** Records the outcome on one node, and returns the matching exit code. */
    private record Entry(String node, List<ReloadText.Answer> answers)
            implements Outcome.Handler<ReloadServerReply, ExitCode> {
        @Override
        public ExitCode done(ReloadServerReply reply) {
            answers.add(new ReloadText.Answer(node, "", reply.getPendingRestartsList()));
            return ExitCode.OK;
        }

        @Override
        public ExitCode refused(String reason) {
            return recordFailure(reason, ExitCode.REFUSED);
        }

        @Override
        public ExitCode invalid(String reason) {
            return recordFailure(reason, ExitCode.USAGE);
        }

        @Override
        public ExitCode unreached(String reason) {
            return recordFailure("the agent does not respond: " + reason, ExitCode.NO_QUORUM);
        }

        @Override
        public ExitCode unknown(String reason) {
            return recordFailure("the outcome is unknown: " + reason, ExitCode.OUTCOME_UNKNOWN);
        }

        private ExitCode recordFailure(String reason, ExitCode code) {
            answers.add(new ReloadText.Answer(node, reason, List.of()));
            return code;
        }
    }
}
