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

/** Says of each thing that people watch whether it is well. */
@Command(
        name = "check",
        sortOptions = false,
        description = {
            "Checks the cluster and every node, for people and for monitoring systems.",
            "Each check is OK, WARNING, CRITICAL or UNKNOWN."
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
                    "Standard: all. Of the cluster: quorum, primary, sync, pause, backup; of each node: role, lag, guard, raft,"
                            + " slots, archive, disk, clock.")
    private List<String> names = new ArrayList<>();

    @Option(
            names = "--node",
            paramLabel = "NODE",
            converter = NodeNameConverter.class,
            description = "Only this node's checks, and those of the cluster only if they are named.")
    private @Nullable String node;

    @Option(
            names = FOR_PLUGIN,
            description = "One line with performance data, and the exit codes of monitoring plugins: 0 OK, 1 WARNING,"
                    + " 2 CRITICAL, 3 UNKNOWN.")
    private boolean isForPlugin;

    @Option(
            names = "--warning",
            paramLabel = "CHECK=AMOUNT",
            converter = LimitConverter.class,
            description = "Warn from there on: lag=64MB, slots=5GB, archive=32, raft=20, clock=500ms, disk=25%%.")
    private List<Limit> warnings = new ArrayList<>();

    @Option(
            names = "--critical",
            paramLabel = "CHECK=AMOUNT",
            converter = LimitConverter.class,
            description = "The same for CRITICAL.")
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
            return end == ExitCode.OK ? tell(findings) : end.number();
        }
    }

    private List<Finding> find(ClusterClient client, ClusterStatus status, List<Check> wanted) {
        requireMember(status);
        Map<String, NodeAnswer> answers = wanted.stream().anyMatch(Check::needsAgents)
                ? client.check(status, invocation.timeout(TIMEOUT))
                : Map.of();
        return new Checkup(status, answers, new Limits(warnings, criticals)).run(wanted, Optional.ofNullable(node));
    }

    /** Each once, in their own order. */
    private List<Check> wanted() {
        if (names.isEmpty()) {
            return Arrays.stream(Check.values())
                    .filter(check -> node == null || !check.isOfCluster())
                    .toList();
        }
        try {
            return names.stream().map(Check::parse).sorted().distinct().toList();
        } catch (IllegalArgumentException wrong) {
            throw new ParameterException(spec.commandLine(), "CHECK: " + wrong.getMessage());
        }
    }

    private void requireMember(ClusterStatus status) {
        List<String> members = status.getMembersList().stream()
                .map(member -> member.getMember().getName())
                .toList();
        if (node != null && !members.contains(node)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--node: '" + node + "' is no node of cluster " + status.getCluster() + ", expected one of "
                            + String.join(", ", members));
        }
    }

    private int tell(List<Finding> findings) {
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
     * How a monitoring system is told that something was typed wrong: it reads stdout, and takes our code for that as CRITICAL.
     *
     * @return empty when none asks
     */
    public static Optional<Integer> refusal(Shell shell, ParameterException wrong, String... typed) {
        if (!List.of(typed).contains(FOR_PLUGIN)) {
            return Optional.empty();
        }
        shell.out().print(PluginLine.of(Verdict.UNKNOWN, String.valueOf(wrong.getMessage())));
        return Optional.of(Verdict.UNKNOWN.exitCode());
    }

    /** What a shell may complete. */
    static final class Names extends Candidates {
        Names() {
            super(Arrays.stream(Check.values()).map(Check::word).toList());
        }
    }

    /** Reads what was typed. */
    static final class LimitConverter implements ITypeConverter<Limit> {
        @Override
        public Limit convert(String text) {
            try {
                return Limit.parse(text);
            } catch (IllegalArgumentException wrong) {
                throw new TypeConversionException(String.valueOf(wrong.getMessage()));
            }
        }
    }
}
