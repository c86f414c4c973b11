package io.quorate.agent.app.cli;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.NodeFile;
import io.quorate.consensus.model.Member;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options for the HTTP port of a new node, which {@code init} and {@code join} share. */
final class HttpOptions {
    private static final String ADDRESS = "listen.http";
    private static final int PORT = 8008;

    private final Map<String, String> specified = new TreeMap<>();

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--http",
            paramLabel = "HOST[:PORT]",
            description =
                    "Address for health checks, metrics and the web page, or off. Use 0.0.0.0 to open the port to the network; it is read-only and has no authentication. Default: 127.0.0.1:8008 for init, and the setting of the existing node for join.")
    void address(String text) {
        try {
            boolean hasPort = text.matches("(\\[.*]|[^:]*):[0-9]+");
            specified.put(
                    ADDRESS,
                    text.equals("off") ? NodeFile.UNSET : address(text, hasPort).toString());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"" + text
                            + "\" for --http: expected off, or a host with an optional port from 1 to 65535, such as 0.0.0.0, db1:8009 or [::]:8008",
                    e);
        }
    }

    @Option(
            names = "--https",
            description =
                    "Serve HTTPS instead of HTTP on that port, with the node's own certificate. To use another certificate, set http.cert_file in the agent configuration file.")
    void https(boolean isEnabled) {
        specified.put("http.tls", Boolean.toString(isEnabled));
    }

    private static Address address(String text, boolean hasPort) {
        // These would be valid host names, but the operator means a port or a switch.
        if (text.matches("(?i)[0-9]+|on|off|true|false|yes|no|none")) {
            throw new IllegalArgumentException(text);
        }
        return hasPort ? Address.parse(text) : Address.of(text, PORT);
    }

    boolean isEmpty() {
        return specified.isEmpty();
    }

    /** Returns the settings that the options specify, by path. */
    Map<String, String> settings() {
        return Map.copyOf(specified);
    }

    /**
     * Returns the settings for the first node of a cluster. A node with a loopback address uses that address, so that
     * several such nodes can run on one host.
     */
    static Map<String, String> defaults(Member self) {
        Address api = Address.parse(self.apiAddress());
        return Map.of(ADDRESS, new Address(api.isLoopback() ? api.host() : "127.0.0.1", PORT).toString());
    }

    /** Returns a warning for each option that has no effect, because an existing file or the environment overrides it. */
    List<String> warnings(AgentConfig result) {
        return specified.entrySet().stream()
                .filter(each -> !each.getValue().equals(result.specified().getOrDefault(each.getKey(), NodeFile.UNSET)))
                .map(each -> each.getKey() + ": the option has no effect, because the existing configuration has "
                        + result.specified().getOrDefault(each.getKey(), "no value")
                        + ": edit the agent configuration file instead")
                .toList();
    }
}
