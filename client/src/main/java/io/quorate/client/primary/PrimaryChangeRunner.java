package io.quorate.client.primary;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.SlotCondition;
import io.quorate.proto.v1.SwitchoverProgress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Runs the steps that switchover and failover share: the confirmation prompt, the progress output and the result. */
final class PrimaryChangeRunner {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;
    private final ClusterClient client;
    private final SwitchoverText text;

    PrimaryChangeRunner(Invocation invocation, ClusterClient client, SwitchoverText text) {
        this.invocation = invocation;
        this.client = client;
        this.text = text;
    }

    /** Sends the request after it has been confirmed. */
    interface Command {
        Outcome<SwitchoverProgress> run(Consumer<SwitchoverProgress> phases, Duration timeout);
    }

    /**
     * Prompts the user for confirmation, unless an option makes that unnecessary.
     *
     * @param question builds the prompt from the names of the cluster and the primary
     * @return empty to proceed, or else the exit code
     * @throws ParameterException if a prompt is needed but there is no terminal
     */
    Optional<ExitCode> confirmed(CommandLine command, ConfirmationOptions options, BinaryOperator<String> question) {
        if (!Confirmation.isNeeded(invocation, command, options)) {
            return Optional.empty();
        }
        ExitCode code = invocation.report(
                invocation.statusBeforeChange(client, STATUS_TIMEOUT), status -> ask(question, status));
        return code == ExitCode.OK ? Optional.empty() : Optional.of(code);
    }

    private ExitCode ask(BinaryOperator<String> question, ClusterStatus status) {
        if (SourceStatus.isFollowing(status)) {
            invocation.progress("clusterctl: refused: " + SourceStatus.NO_PRIMARY);
            return ExitCode.REFUSED;
        }
        String primary = status.getPrimary().isEmpty() ? "no primary" : status.getPrimary();
        status.getSlotsList().stream()
                .filter(slot -> slot.getCondition() == SlotCondition.SLOT_CONDITION_UNPROTECTED)
                .forEach(slot -> invocation.progress("clusterctl: warning: slot " + slot.getName()
                        + " will be lost, unless you first run 'clusterctl slot protect " + slot.getName() + "'"));
        return Confirmation.isGiven(invocation, question.apply(status.getCluster(), primary))
                ? ExitCode.OK
                : ExitCode.REFUSED;
    }

    ExitCode follow(Command command) {
        invocation.continuesIfInterrupted("change of the primary", "");
        ProgressWait wait = invocation.progressWait(TIMEOUT);
        Outcome<SwitchoverProgress> outcome =
                wait.call(timeout -> command.run(wait.counting(this::printProgress), timeout));
        return invocation.report(outcome, last -> {
            invocation.result(() -> text.json(last), () -> text.result(last));
            if (!last.getSucceeded()) {
                return ExitCode.REFUSED;
            }
            return last.getMissingCount() == 0 ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN;
        });
    }

    /** Prints one progress report to stderr. The final report is skipped, because it goes to stdout as the result. */
    private void printProgress(SwitchoverProgress progress) {
        if (!progress.getFinished()) {
            invocation.progress(SwitchoverText.phase(progress));
        }
    }
}
