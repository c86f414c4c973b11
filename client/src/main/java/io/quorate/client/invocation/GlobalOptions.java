package io.quorate.client.invocation;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Options that stand before or after the command's name. */
public final class GlobalOptions {
    static final String ENDPOINTS_VARIABLE = "CLUSTERCTL_ENDPOINTS";
    static final String ACCESS_VARIABLE = "CLUSTERCTL_ACCESS";

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            scope = ScopeType.INHERIT,
            converter = OutputFormat.Converter.class,
            completionCandidates = OutputFormat.Names.class,
            description = "Form of the result on stdout: table (standard), json or yaml.")
    OutputFormat output = OutputFormat.TABLE;

    @Option(
            names = "--endpoints",
            paramLabel = "HOST:PORT,...",
            scope = ScopeType.INHERIT,
            description = "Agents to ask; best those of all nodes. IPv6 addresses in brackets. "
                    + "Standard: the environment variable " + ENDPOINTS_VARIABLE + ", else those that --access names.")
    @Nullable
    String endpoints;

    @Option(
            names = "--access",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description =
                    "Who asks, for agents that speak TLS: a file made by 'quorate-agent access NAME', or none for "
                            + "plaintext. Standard: the environment variable " + ACCESS_VARIABLE
                            + ", ~/.config/quorate/access.pem, "
                            + "or on a node the file of its agent.")
    @Nullable
    String access;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            scope = ScopeType.INHERIT,
            converter = DurationConverter.class,
            description =
                    "Give up after this time, the search for the agents included: seconds, or with a unit as in 500ms or 2m. "
                            + "Standard: 3 s for questions, 10 s for pause and resume, 20 s for reload, "
                            + "120 s without progress for switchover, failover and each node of a restart, a day for reinit, "
                            + "60 s for wait and for the primary after recover-quorum.")
    @Nullable
    Duration timeout;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show this help.")
    boolean isHelpWanted;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Show the version of clusterctl.")
    boolean isVersionWanted;

    /**
     * Takes a value without picocli.
     *
     * @return false for an option that is not taken so, or a value that is not plainly right
     */
    public boolean take(String name, String value) {
        switch (name) {
            case "--output" -> {
                Optional<OutputFormat> format = OutputFormat.parse(value);
                output = format.orElse(output);
                return format.isPresent();
            }
            case "--timeout" -> {
                timeout = TypedTime.parse(value).orElse(null);
                return timeout != null;
            }
            case "--access" -> {
                access = value;
                return true;
            }
            case "--endpoints" -> {
                endpoints = value;
                return true;
            }
            default -> {
                return false;
            }
        }
    }
}
