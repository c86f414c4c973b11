package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.NodeFile;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options of {@code init} that are passed to initdb. They become settings, because any data node may run it. */
final class InitdbOptions {
    private final Map<String, String> settings = new TreeMap<>();

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--locale",
            paramLabel = "LOCALE",
            description = "Default locale of the databases. Default: C.UTF-8.")
    void locale(String text) {
        set("--locale", "postgres.locale", text);
    }

    @Option(
            names = "--encoding",
            paramLabel = "ENCODING",
            description = "Default encoding of the databases. Default: UTF8.")
    void encoding(String text) {
        set("--encoding", "postgres.encoding", text);
    }

    @Option(
            names = "--wal-segment-size",
            paramLabel = "SIZE",
            description = "Size of a WAL segment: a power of two from 1MB to 1GB. Default: 16MB.")
    void walSegmentSize(String text) {
        set("--wal-segment-size", "postgres.wal_segment_size", text);
    }

    private void set(String option, String path, String text) {
        try {
            settings.put(path, NodeFile.formatValue(path, text));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), option + ": " + e.getMessage(), e);
        }
    }

    /** Returns the options as settings of the agent configuration file, by path. */
    Map<String, String> settings() {
        return Map.copyOf(settings);
    }

    /** Refuses these options and {@code --wal-directory} if they would be ignored. */
    void requireEffectIn(NodeFilePlan plan, NodeFile.Locations locations) throws NewSecrets.RefusedException {
        AgentConfig config = plan.config();
        boolean hasData = config.source().isPresent()
                || config.postgres().filter(AgentConfig.PostgresConfig::adopt).isPresent();
        if (hasData && !settings.isEmpty()) {
            throw new NewSecrets.RefusedException("--locale, --encoding and --wal-segment-size cannot be combined with"
                    + " --adopt or --source, because the existing data determines them");
        }
        Map<String, String> wanted = new TreeMap<>(settings);
        locations.wal().ifPresent(wal -> wanted.put("postgres.wal_directory", wal.toString()));
        for (Map.Entry<String, String> each : wanted.entrySet()) {
            if (!plan.hasValue(each.getKey(), each.getValue())) {
                throw new NewSecrets.RefusedException(
                        "cannot set " + each.getKey() + " to \"" + each.getValue() + "\": "
                                + (config.postgres().isEmpty()
                                        ? "this node is a witness; run init on a data node"
                                        : "the existing configuration file or the environment has another value"));
            }
        }
    }
}
