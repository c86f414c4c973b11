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

/** Has PostgreSQL read its configuration again. */
@Command(
        name = "reload",
        sortOptions = false,
        description = {
            "Has PostgreSQL read its configuration again, your own files on its machine included.",
            "Tells which settings wait for a restart. Lines of pg_hba that cannot be read leave the old ones in force."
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
            description = "Only on this one. Standard: on all that have a PostgreSQL.")
    private String node = "";

    @Option(names = "--dry-run", description = "Only tell on which nodes.")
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

    private record Chosen(ClusterStatus status, List<String> nodes) {}

    private Outcome<Chosen> chosen(ClusterStatus status) {
        List<String> all = DataNodes.names(status);
        if (node.isEmpty()) {
            return new Outcome.Done<>(new Chosen(status, all));
        }
        return all.contains(node)
                ? new Outcome.Done<>(new Chosen(status, List.of(node)))
                : new Outcome.Invalid<>(
                        "'" + node + "' is no node with a PostgreSQL, expected one of " + String.join(", ", all));
    }

    private ExitCode reload(ClusterClient client, Chosen chosen) {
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

    /** Notes what came of it on one node. */
    private record Entry(String node, List<ReloadText.Answer> answers)
            implements Outcome.Handler<ReloadServerReply, ExitCode> {
        @Override
        public ExitCode done(ReloadServerReply reply) {
            answers.add(new ReloadText.Answer(node, "", reply.getPendingRestartsList()));
            return ExitCode.OK;
        }

        @Override
        public ExitCode refused(String reason) {
            return not(reason, ExitCode.REFUSED);
        }

        @Override
        public ExitCode invalid(String reason) {
            return not(reason, ExitCode.USAGE);
        }

        @Override
        public ExitCode unreached(String reason) {
            return not("its agent does not answer: " + reason, ExitCode.NO_QUORUM);
        }

        @Override
        public ExitCode unknown(String reason) {
            return not("not known: " + reason, ExitCode.OUTCOME_UNKNOWN);
        }

        private ExitCode not(String reason, ExitCode code) {
            answers.add(new ReloadText.Answer(node, reason, List.of()));
            return code;
        }
    }
}
