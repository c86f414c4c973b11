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

/** Returns when the cluster is in a state, for scripts. */
@Command(
        name = "wait",
        sortOptions = false,
        description = {
            "Waits until the cluster is in a state, as a majority of the voters confirms it.",
            "  healthy           clients can write, every other data node streams, every node is reachable",
            "  primary[=NODE]    clients can write (on that node)",
            "  epoch=N           clients can write in epoch N or later: after a failover from epoch N - 1",
            "  streaming[=NODE]  every data node but the primary streams (that node does)",
            "  running, paused   automatic actions are on, off",
            "  quorum            a majority of the voters answers",
            "What is missing is told on stderr whenever that changes. Exit code 6: not in time."
        },
        footer = {"  clusterctl wait --for healthy --timeout 5min", "  clusterctl wait --for primary=n2"})
public final class WaitCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration QUESTION = Duration.ofSeconds(3);
    private static final List<String> SILENCE = List.of("no agent answers");

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--for",
            paramLabel = "STATE",
            required = true,
            converter = StateConverter.class,
            completionCandidates = Names.class,
            description = "The state, one of those above.")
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
            // One that the end broke off may have missed the answers that count.
            seen = now.isConfirmed() || !patience.left().isZero() ? now : seen;
            if (!seen.missing().isEmpty() && !seen.missing().equals(told)) {
                told = seen.missing();
                invocation.progress(WaitText.progress(patience.elapsed().toMillis(), told));
            }
        } while (!seen.missing().isEmpty() && patience.rest());
        tell(seen, patience);
        return seen.missing().isEmpty() ? ExitCode.OK : ExitCode.NOT_REACHED;
    }

    /** @param status empty when no agent answered */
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
        throw new ParameterException(spec.commandLine(), "--for: " + mistake);
    }

    private void tell(Look last, Timeouts patience) {
        WaitText text = new WaitText(awaited);
        long elapsed = patience.elapsed().toMillis();
        invocation.result(
                () -> text.json(last.status(), last.missing(), elapsed),
                () -> text.result(last.status(), last.missing(), elapsed));
    }

    /** What a shell may complete: the states that need no name. */
    static final class Names extends Candidates {
        Names() {
            super(List.of("healthy", "primary", "streaming", "running", "paused", "quorum"));
        }
    }

    /** Reads what was typed. */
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
