package io.quorate.client.invocation;

import io.quorate.common.host.Instance;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options that all commands accept, before or after the command name. */
public final class GlobalOptions {
    static final String ENDPOINTS_VARIABLE = "CLUSTERCTL_ENDPOINTS";
    static final String ACCESS_VARIABLE = "CLUSTERCTL_ACCESS";
    static final String SOCKET_VARIABLE = "CLUSTERCTL_LOCAL_SOCKET";

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            scope = ScopeType.INHERIT,
            converter = OutputFormat.Converter.class,
            completionCandidates = OutputFormat.Names.class,
            description = "Output format: table, json or yaml. Default: table.")
    OutputFormat output = OutputFormat.TABLE;

    @Option(
            names = "--endpoints",
            paramLabel = "HOST:PORT,...",
            scope = ScopeType.INHERIT,
            description = "Agents to contact, preferably those of all nodes. Put IPv6 addresses in brackets. "
                    + "Default: the environment variable " + ENDPOINTS_VARIABLE
                    + ", or else the endpoints in the --access file.")
    @Nullable
    String endpoints;

    @Option(
            names = "--access",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "Client certificate file created by 'quorate-agent access NAME', or none for "
                    + "plaintext. Default: the environment variable " + ACCESS_VARIABLE
                    + ", ~/.config/quorate/access.pem, " + "or on a node the file that its agent provides.")
    @Nullable
    String access;

    @Option(
            names = Instance.OPTION,
            paramLabel = "NAME",
            scope = ScopeType.INHERIT,
            description =
                    "Use the cluster of the service quorate-agent@NAME on this host. Default: the environment variable "
                            + Instance.VARIABLE + ".")
    @Nullable
    String instance;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            scope = ScopeType.INHERIT,
            converter = DurationConverter.Timeout.class,
            description =
                    "Give up after this time, including the time to find the agents. Specify seconds, or a unit as in 500ms, 2m or 12h. "
                            + "Default: 3s for status and most queries, 10s for events, history, explain, the settings and resume, 20s for reload, 120s for pause, 5min for stop and start, "
                            + "120s without progress for switchover, failover and each node of a restart, one day for reinit, "
                            + "60s for wait and for the primary after recover-quorum.")
    @Nullable
    Duration timeout;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show a short help, or the help of the given command.")
    boolean isHelpWanted;

    @Option(names = "--help-all", help = true, description = "Describe all commands, global options and exit codes.")
    boolean isFullHelpWanted;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Show the version of clusterctl.")
    boolean isVersionWanted;

    /**
     * Sets an option without picocli.
     *
     * @return false if the option is not supported here, or the value is not clearly valid
     */
    public boolean trySet(String name, String value) {
        return switch (name) {
            case "--output" -> {
                Optional<OutputFormat> format = OutputFormat.parse(value);
                output = format.orElse(output);
                yield format.isPresent();
            }
            case "--timeout" -> {
                timeout =
                        DurationParser.parse(value, DurationParser.MAX_TIMEOUT).orElse(null);
                yield timeout != null;
            }
            case "--access" -> {
                access = value;
                yield true;
            }
            case Instance.OPTION -> {
                instance = value;
                yield true;
            }
            case "--endpoints" -> {
                endpoints = value;
                yield true;
            }
            default -> false;
        };
    }

    /** Returns the environment in which {@code --instance} replaces the variables that could select another cluster. */
    Map<String, String> applyTo(Map<String, String> environment) {
        if (instance == null) {
            return environment;
        }
        if (access != null) {
            throw new UsageException("--instance cannot be combined with --access");
        }
        Map<String, String> result = new HashMap<>(environment);
        result.remove(ACCESS_VARIABLE);
        result.remove(ENDPOINTS_VARIABLE);
        result.put(
                Instance.VARIABLE,
                AccessFileLocator.instance(instance, environment).orElseThrow().name());
        return result;
    }
}
