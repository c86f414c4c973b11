package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.core.fencing.LeaseDirectoryLocator;
import io.quorate.common.host.InstalledFiles;
import io.quorate.common.host.Instance;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Defines the options that select the agent configuration file, and reads that file. */
final class ConfigOption {
    private static final String VARIABLE = "QUORATE_CONFIG";
    static final String DEFAULT = "/etc/quorate/quorate-agent.yaml";

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Path of the agent configuration file (YAML). Default: $" + VARIABLE + " if set, otherwise "
                    + DEFAULT + ".")
    private @Nullable Path file;

    @Option(
            names = Instance.OPTION,
            paramLabel = "NAME",
            description = "Use the files of the service quorate-agent@NAME. Default: $" + Instance.VARIABLE + ".")
    private @Nullable String instance;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    /**
     * Reads the configuration and prints its warnings. If the configuration is invalid, prints the errors and returns
     * empty.
     */
    Optional<LoadedConfig> read(Map<String, String> environment, PrintWriter err) {
        try {
            LoadedConfig loaded = withGuards(ConfigFile.read(path(environment), environment));
            loaded.warnings().forEach(warning -> err.println("warning: " + warning));
            return Optional.of(loaded);
        } catch (ConfigException e) {
            e.problems().forEach(err::println);
            return Optional.empty();
        }
    }

    /**
     * Replaces the configured lease directory with the one that the running guards use. That directory stays in effect
     * until the guards exit.
     */
    private static LoadedConfig withGuards(LoadedConfig loaded) {
        AgentConfig config = loaded.config();
        Path named = config.directories().lease();
        Path used = config.postgres()
                .map(postgres -> LeaseDirectoryLocator.inUse(postgres.data(), named))
                .orElse(named);
        if (used.equals(named)) {
            return loaded;
        }
        String warning = "lease_directory: " + named + " is not in effect yet: the running guards were started with "
                + used + ", which stays in use until this node is stopped with 'quorate-agent stop'";
        return new LoadedConfig(
                config.withLeaseDirectory(used),
                loaded.values(),
                Stream.concat(loaded.warnings().stream(), Stream.of(warning)).toList());
    }

    /** Returns the path of the agent configuration file, which may not exist. */
    Path path(Map<String, String> environment) {
        Path named = file;
        if (named != null) {
            if (instance != null) {
                throw new ParameterException(spec.commandLine(), "--instance cannot be combined with --config");
            }
            return named;
        }
        if (instance == null && environment.containsKey(VARIABLE)) {
            return Path.of(environment.get(VARIABLE));
        }
        try {
            return Instance.selected(instance, environment)
                    .map(Instance::configFile)
                    .orElse(InstalledFiles.at(DEFAULT));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        }
    }
}
