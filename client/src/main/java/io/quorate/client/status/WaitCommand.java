package io.quorate.client.status;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Candidates;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.model.AwaitedState;
import io.quorate.client.model.Shortfall;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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
            "  healthy           the primary accepts writes, all standbys stream, all nodes are reachable",
            "  primary[=NODE]    a primary (or that node) accepts writes",
            "  epoch=N           a primary accepts writes in epoch N or later, as after a failover from N - 1",
            "  streaming[=NODE]  all standbys are (or that node is) streaming",
            "  running, paused   automatic actions are enabled, disabled",
            "  quorum            a majority of the voters responds",
            "Unmet conditions are printed to stderr whenever they change. The exit code is 6 after a timeout."
        },
        footer = {"  clusterctl wait --for healthy --timeout 5min", "  clusterctl wait --for primary=n2"})
public final class WaitCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration QUESTION = Duration.ofSeconds(3);
    private static final List<String> SILENCE = List.of("no agent is responding");

    private final Invocation invocation;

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
        Timeouts patience = Timeouts.of(invocation.timeout(TIMEOUT));
        try (ClusterClient client = invocation.connect()) {
            return await(client, patience).number();
        }
    }

    private ExitCode await(ClusterClient client, Timeouts patience) {
        Look seen = new Look(Optional.empty(), SILENCE);
        List<String> told = List.of();
        do {
            Look now = look(client, patience);
            // Ignore an unconfirmed poll that the deadline cut short, because it may have missed the decisive
            // responses.
            seen = now.isConfirmed() || !patience.left().isZero() ? now : seen;
            if (!seen.missing().isEmpty() && !seen.missing().equals(told)) {
                told = seen.missing();
                invocation.progress(WaitText.progress(patience.elapsed().toMillis(), told));
            }
        } while (!seen.missing().isEmpty() && patience.rest());
        tell(seen, patience);
        return seen.missing().isEmpty() ? ExitCode.OK : ExitCode.NOT_REACHED;
    }

    /**
     * The result of one poll.
     *
     * @param status the cluster status; empty if no agent responded
     */
    private record Look(Optional<ClusterStatus> status, List<String> missing) {
        boolean isConfirmed() {
            return status.filter(seen -> seen.getSource() == StatusSource.STATUS_SOURCE_QUORUM)
                    .isPresent();
        }
    }

    private Look look(ClusterClient client, Timeouts patience) {
        Outcome<ClusterStatus> outcome = client.status(patience.forOne(QUESTION));
        if (!(outcome instanceof Outcome.Done<ClusterStatus> done)) {
            return new Look(Optional.empty(), SILENCE);
        }
        awaited.mistake(done.value()).ifPresent(this::refuse);
        return new Look(Optional.of(done.value()), Shortfall.of(done.value(), awaited));
    }

    private void refuse(String mistake) {
        throw new ParameterException(spec.commandLine(), "invalid value for --for: " + mistake);
    }

    private void tell(Look last, Timeouts patience) {
        WaitText text = new WaitText(awaited);
        long elapsed = patience.elapsed().toMillis();
        invocation.result(
                () -> text.json(last.status(), last.missing(), elapsed),
                () -> text.result(last.status(), last.missing(), elapsed));
    }

    /** The completion candidates, which are the states that need no argument. */
    static final class Names extends Candidates {
        Names() {
            super(List.of("healthy", "primary", "streaming", "running", "paused", "quorum"));
        }
    }

    /** Parses the value of {@code --for}. */
    static final class StateConverter implements ITypeConverter<AwaitedState> {
        @Override
        public AwaitedState convert(String text) {
            try {
                return AwaitedState.parse(text);
            } catch (IllegalArgumentException wrong) {
                throw new TypeConversionException(String.valueOf(wrong.getMessage()));
            }
        }
    }
}
