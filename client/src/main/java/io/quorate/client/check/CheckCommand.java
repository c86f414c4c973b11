package io.quorate.client.check;

import io.quorate.client.ClusterClient;
import io.quorate.client.NodeAnswer;
import io.quorate.client.Outcome;
import io.quorate.client.check.Limits.Limit;
import io.quorate.client.invocation.Candidates;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Shell;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** Runs health checks on the cluster and its nodes. */
@Command(
        name = "check",
        sortOptions = false,
        description = {
            "Run health checks on the cluster and every node, for operators and monitoring systems.",
            "Each check reports OK, WARNING, CRITICAL or UNKNOWN. To validate an agent configuration file, use 'quorate-agent check'."
        },
        footer = {"  clusterctl check", "  clusterctl check lag --node n2 --warning lag=64MB"})
public final class CheckCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final String FOR_PLUGIN = "--nagios";

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(
            paramLabel = "CHECK",
            arity = "0..*",
            completionCandidates = Names.class,
            description =
                    "Checks to run. Default: all. For the cluster: quorum, primary, sync, pause, lease, backup, access, pools. For each node: role, lag, guard, raft,"
                            + " slots, archive, disk, clock, load, clone.")
    private List<String> names = new ArrayList<>();

    @Option(
            names = "--node",
            paramLabel = "NODE",
            converter = NodeNameConverter.class,
            description = "Check only this node. Cluster-wide checks then run only if you name them.")
    private @Nullable String node;

    @Option(
            names = FOR_PLUGIN,
            description =
                    "Print one line with performance data, and use the exit codes of monitoring plugins: 0 OK, 1 WARNING,"
                            + " 2 CRITICAL, 3 UNKNOWN.")
    private boolean isForPlugin;

    @Option(
            names = "--warning",
            paramLabel = "CHECK=AMOUNT",
            converter = LimitConverter.class,
            description =
                    "Set a WARNING threshold, such as lag=64MB, slots=5GB, archive=32, raft=20, clock=500ms or disk=25%%.")
    private List<Limit> warnings = new ArrayList<>();

    @Option(
            names = "--critical",
            paramLabel = "CHECK=AMOUNT",
            converter = LimitConverter.class,
            description = "Set a CRITICAL threshold, in the same format as --warning.")
    private List<Limit> criticals = new ArrayList<>();

    public CheckCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        List<Check> wanted = wanted();
        try (ClusterClient client = invocation.connect()) {
            Outcome<ClusterStatus> outcome = invocation.statusFirst(client, TIMEOUT);
            if (isForPlugin && outcome instanceof Outcome.Unreached<ClusterStatus> unreached) {
                invocation.result(PluginLine.of(Verdict.CRITICAL, unreached.reason()));
                return Verdict.CRITICAL.exitCode();
            }
            List<Finding> findings = new ArrayList<>();
            ExitCode end = invocation.report(outcome, status -> {
                findings.addAll(find(client, status, wanted));
                return ExitCode.OK;
            });
            return end == ExitCode.OK ? printResult(findings) : end.number();
        }
    }

    private List<Finding> find(ClusterClient client, ClusterStatus status, List<Check> wanted) {
        requireMember(status);
        Map<String, NodeAnswer> answers = wanted.stream().anyMatch(Check::needsAgents)
                ? client.check(status, invocation.timeout(TIMEOUT))
                : Map.of();
        return new CheckRunner(status, answers, new Limits(warnings, criticals), System.currentTimeMillis())
                .run(wanted, Optional.ofNullable(node));
    }

    /** Returns the requested checks without duplicates, in their declaration order. */
    private List<Check> wanted() {
        if (names.isEmpty()) {
            return Arrays.stream(Check.values())
                    .filter(check -> node == null || !check.isClusterWide())
                    .toList();
        }
        try {
            return names.stream().map(Check::parse).sorted().distinct().toList();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "CHECK: " + e.getMessage());
        }
    }

    private void requireMember(ClusterStatus status) {
        List<String> members = status.getMembersList().stream()
                .map(member -> member.getMember().getName())
                .toList();
        if (node != null && !members.contains(node)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"" + node + "\" for --node: expected a node of cluster " + status.getCluster()
                            + " (" + String.join(", ", members) + ")");
        }
    }

    private int printResult(List<Finding> findings) {
        Verdict worst = Verdict.worst(
                findings.stream().map(finding -> finding.judgement().verdict()).toList());
        if (isForPlugin) {
            invocation.result(PluginLine.of(findings));
            return worst.exitCode();
        }
        invocation.result(() -> FindingText.json(findings), () -> FindingText.table(findings, invocation.style()));
        return (worst == Verdict.OK ? ExitCode.OK : ExitCode.DEGRADED).number();
    }

    /**
     * Reports a usage error as UNKNOWN on stdout if {@code --nagios} was given. A monitoring system reads only stdout,
     * and would interpret the normal exit code for usage errors as CRITICAL.
     *
     * @return the exit code, or empty if {@code --nagios} was not given
     */
    public static Optional<Integer> reportUsageError(Shell shell, ParameterException e, String... args) {
        if (!List.of(args).contains(FOR_PLUGIN)) {
            return Optional.empty();
        }
        shell.out().print(PluginLine.of(Verdict.UNKNOWN, String.valueOf(e.getMessage())));
        return Optional.of(Verdict.UNKNOWN.exitCode());
    }

    /** The completion candidates for the CHECK parameter. */
    static final class Names extends Candidates {
        Names() {
            super(Arrays.stream(Check.values()).map(Check::word).toList());
        }
    }

    /** Parses the value of {@code --warning} or {@code --critical}. */
    static final class LimitConverter implements ITypeConverter<Limit> {
        @Override
        public Limit convert(String text) {
            try {
                return Limit.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        }
    }
}
