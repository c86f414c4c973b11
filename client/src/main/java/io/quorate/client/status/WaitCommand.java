package io.quorate.client.status;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Candidates;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.model.AwaitedState;
import io.quorate.client.model.AwaitedState.Kind;
import io.quorate.client.model.Reports;
import io.quorate.client.model.UnmetConditions;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** Waits until the cluster reaches a given state, for use in scripts. */
@Command(
        name = "wait",
        sortOptions = false,
        description = {
            "Wait until a majority of the voters confirms that the cluster is in the given state.",
            "  healthy           the primary accepts writes, all standbys have caught up, all nodes are reachable",
            "  primary[=NODE]    a primary (or that node) accepts writes",
            "  epoch=N           a primary accepts writes in epoch N or later, as after a failover from N - 1",
            "  streaming[=NODE]  all standbys are (or that node is) streaming",
            "  running, paused   automatic actions are enabled, disabled",
            "  quorum            a majority of the voters responds",
            "  ready-to-adopt    all agents are up, and the server to adopt only has to be stopped",
            "A standby cluster is healthy without a primary if all its nodes stream from the source.",
            "Unmet conditions are printed to stderr whenever they change. The exit code is 6 after a timeout."
        },
        footer = {"  clusterctl wait --for healthy --timeout 5min", "  clusterctl wait --for primary=n2"})
public final class WaitCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);
    private static final List<String> NO_RESPONSE = List.of("no agent is responding");

    private static final Set<Kind> NEED_PRIMARY = Set.of(Kind.HEALTHY, Kind.PRIMARY, Kind.EPOCH);

    private final Invocation invocation;
    private Observation latest = new Observation(Optional.empty(), List.of(ProgressWait.NO_STATUS_IN_TIME), false);

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--for",
            paramLabel = "STATE",
            required = true,
            converter = StateConverter.class,
            completionCandidates = Names.class,
            description = "State to wait for, from the list above.")
    private AwaitedState awaited = AwaitedState.parse("healthy");

    public WaitCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        Timeouts waiting = Timeouts.of(invocation.timeout(TIMEOUT));
        try (ClusterClient client = invocation.connect()) {
            return await(client, waiting).number();
        }
    }

    private ExitCode await(ClusterClient client, Timeouts waiting) {
        Observation seen = invocation
                .fixedWait(waiting.left())
                .until(() -> poll(client, waiting), now -> ProgressWait.anyOf(now.missing()), reason -> {
                    if (!latest.lacksOnlyReports()) {
                        invocation.progress(WaitText.progress(waiting.elapsed().toMillis(), List.of(reason)));
                    }
                });
        printResult(seen, waiting);
        return seen.missing().isEmpty() ? ExitCode.OK : ExitCode.NOT_REACHED;
    }

    /**
     * The result of one poll.
     *
     * @param status the cluster status; empty if no agent responded
     * @param lacksOnlyReports whether the state is reached as soon as the nodes confirm it with new reports
     */
    private record Observation(Optional<ClusterStatus> status, List<String> missing, boolean lacksOnlyReports) {
        boolean isConfirmed() {
            return status.filter(seen -> seen.getSource() == StatusSource.STATUS_SOURCE_QUORUM)
                    .isPresent();
        }
    }

    private Observation poll(ClusterClient client, Timeouts waiting) {
        Observation now = observe(client, waiting);
        // Ignore an unconfirmed poll that the deadline cut short, because it may have missed the decisive responses.
        latest = now.isConfirmed() || !waiting.left().isZero() ? now : latest;
        return latest;
    }

    private Observation observe(ClusterClient client, Timeouts waiting) {
        long waitedMs = waiting.elapsed().toMillis();
        Outcome<ClusterStatus> outcome = client.status(waiting.requestTimeout(QUERY_TIMEOUT));
        if (outcome instanceof Outcome.Unreached<ClusterStatus> unreached) {
            return new Observation(Optional.empty(), List.of(unreached.reason()), false);
        }
        if (!(outcome instanceof Outcome.Done<ClusterStatus> done)) {
            return new Observation(Optional.empty(), NO_RESPONSE, false);
        }
        awaited.validationError(done.value()).ifPresent(this::rejectState);
        ClusterStatus status = done.value();
        List<String> missing = UnmetConditions.of(status, awaited);
        // A node that failed or was restarted just before this command still looks healthy in its last report.
        boolean needsReports = missing.isEmpty() && NEED_PRIMARY.contains(awaited.kind());
        if (needsReports) {
            missing = status.getMembersList().stream()
                    .filter(member -> (awaited.kind() == Kind.HEALTHY && member.getReachable())
                            || member.getMember().getName().equals(status.getPrimary()))
                    .map(member -> member.getMember().getName())
                    .filter(node -> !Reports.hasReportedWithin(status, node, waitedMs))
                    .map(node -> node + " has not reported since the wait began")
                    .toList();
        }
        return new Observation(Optional.of(status), missing, needsReports);
    }

    private void rejectState(String error) {
        throw new ParameterException(spec.commandLine(), "invalid value for --for: " + error);
    }

    private void printResult(Observation last, Timeouts waiting) {
        WaitText text = new WaitText(awaited);
        long elapsed = waiting.elapsed().toMillis();
        invocation.result(
                () -> text.json(last.status(), last.missing(), elapsed),
                () -> text.result(last.status(), last.missing(), elapsed));
    }

    /** The completion candidates, which are the states that need no argument. */
    static final class Names extends Candidates {
        Names() {
            super(List.of("healthy", "primary", "streaming", "running", "paused", "quorum", "ready-to-adopt"));
        }
    }

    /** Parses the value of {@code --for}. */
    static final class StateConverter implements ITypeConverter<AwaitedState> {
        @Override
        public AwaitedState convert(String text) {
            try {
                return AwaitedState.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        }
    }
}
