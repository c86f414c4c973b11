package io.quorate.client.invocation;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.model.DataNodes;
import io.quorate.common.CloneOptions;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.SettingsHistory;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options of the commands that build a standby. */
public final class SourceOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--from",
            paramLabel = "backup|NODE",
            description =
                    "Copy the data only from this source. Default: the newest usable backup, then a standby, then the primary.")
    private String from = "";

    @Option(
            names = "--max-rate",
            paramLabel = "SIZE",
            description =
                    "Copy at most this much per second: 1MB to 1GB, or off. Default: the node's postgres.clone_max_rate.")
    private String maxRate = "";

    /** Returns the options, or reports a usage error. */
    public CloneOptions read(boolean isInPlace) {
        return read(isInPlace, false);
    }

    /** Works like {@link #read(boolean)} for a node that may have data to discard. */
    public CloneOptions read(boolean isInPlace, boolean discardsOldData) {
        try {
            return new CloneOptions(from, maxRate, isInPlace, discardsOldData);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        }
    }

    /** Reports a usage error unless the options apply to this member of the cluster, which need not exist yet. */
    public void check(ClusterStatus status, String node, boolean isWitness) {
        CloneOptions options = read(false);
        if (isWitness && !options.equals(CloneOptions.DEFAULT)) {
            throw new ParameterException(
                    spec.commandLine(), "--from and --max-rate do not apply to a witness, which has no data");
        }
        List<String> others = DataNodes.names(status).stream()
                .filter(name -> !name.equals(node))
                .toList();
        if (options.node().isPresent() && !others.contains(from)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"" + from + "\" for --from: expected backup or one of the other data nodes "
                            + String.join(", ", others));
        }
    }

    /** Checks the options for a node that has yet to join, whose agent cannot check them, and returns them. */
    public Outcome<CloneOptions> checkForJoin(
            ClusterClient client, ClusterStatus status, String node, boolean isWitness, Duration timeout) {
        check(status, node, isWitness);
        CloneOptions options = read(false);
        if (!options.isFromBackup()) {
            return new Outcome.Done<>(options);
        }
        return client.settings(timeout)
                .then(history -> hasRepository(history)
                        ? new Outcome.Done<>(options)
                        : new Outcome.Refused<>(
                                "the cluster has no backup repository: run 'clusterctl backup setup' first"));
    }

    private static boolean hasRepository(SettingsHistory history) {
        return history.getVersionsCount() > 0
                && history.getVersions(history.getVersionsCount() - 1).getParametersList().stream()
                        .anyMatch(parameter -> parameter.getName().equals("backup.stanza"));
    }
}
