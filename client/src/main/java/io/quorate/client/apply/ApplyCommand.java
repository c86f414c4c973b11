package io.quorate.client.apply;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.Patience;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.LossOption;
import io.quorate.client.settings.RetainedSettings;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Makes the cluster's configuration match a file, or prints that file. */
@Command(
        name = "apply",
        sortOptions = false,
        description = {
            "Make the settings, backups, policy and member attributes match a YAML file.",
            "The sections are parameters, hba, ident, slots, backup, policy and members. An absent section stays unchanged.",
            "The whole file is validated before the first change. The command never restarts, adds or removes a node."
        },
        footer = {
            "  clusterctl apply --export",
            "  clusterctl apply cluster.yaml --dry-run",
            "  clusterctl apply cluster.yaml"
        })
public final class ApplyCommand implements Callable<Integer> {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "FILE", arity = "0..1", description = "The file to apply; - means stdin.")
    private @Nullable String path;

    @Option(
            names = "--export",
            description = "Print the current configuration as such a file, with its secrets masked.")
    private boolean isExport;

    @Option(
            names = "--dry-run",
            description = "Only validate the file and print the differences. Exit with 7 if there are any.")
    private boolean isDryRun;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not prompt before the policy is weakened.")
    private boolean isConfirmed;

    @Mixin
    private final LossOption loss = new LossOption();

    @Option(
            names = {"--few-standbys", "--let-writes-wait"},
            description = "Proceed even if too few standbys remain for writes (durability strict) or for a failover.")
    private boolean mayStandbysBeFew;

    public ApplyCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (isExport == (path != null) || (isExport && isDryRun)) {
            throw new ParameterException(
                    spec.commandLine(), "expected either FILE, optionally with --dry-run, or --export");
        }
        Optional<ClusterFile> file = Optional.ofNullable(path)
                .map(name -> ClusterFile.read(name, invocation.shell().in()));
        invocation.restartClock();
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            read(client),
                            target -> file.isPresent()
                                    ? new ApplyRun(target, isDryRun, isConfirmed, loss.isGiven()).run(file.get())
                                    : export(target))
                    .number();
        }
    }

    /** Reads the configuration. An answer without a majority may be outdated, and would hide or invent drift. */
    private Outcome<Target> read(ClusterClient client) {
        return invocation
                .statusBeforeChange(client, STATUS_TIMEOUT)
                .then(status -> client.settings(invocation.timeout(Patience.STANDARD))
                        .then(history -> {
                            boolean isConfirmedByMajority = status.getSource() == StatusSource.STATUS_SOURCE_QUORUM
                                    && history.getSource() == StatusSource.STATUS_SOURCE_QUORUM;
                            if (!isConfirmedByMajority || status.getMembersCount() == 0) {
                                return new Outcome.Unreached<>(
                                        "no majority of the agents has confirmed the current configuration: see 'clusterctl status'");
                            }
                            return new Outcome.Done<>(new Target(
                                    invocation,
                                    client,
                                    status,
                                    RetainedSettings.of(history).last(),
                                    mayStandbysBeFew));
                        }));
    }

    private ExitCode export(Target target) {
        ClusterExport export = new ClusterExport(target);
        invocation.result(export::json, export::yaml);
        return ExitCode.OK;
    }
}
