package io.quorate.chaos.lab;

import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Generates the agent configuration file of one host, as an operator would write it. It is the same on every host
 * except for the node name.
 *
 * @param address maps a host name to its address. The harness also connects to that address if it is not a name,
 *     because it cannot resolve names in the lab's network.
 */
record AgentFile(Shape shape, String host, UnaryOperator<String> address) {
    /** The name of the file in the host's directory that holds the shape's PostgreSQL parameters. */
    static final String PARAMETERS = "parameters.conf";

    String parameters() {
        return shape.parameters().entrySet().stream()
                .map(parameter -> parameter.getKey() + " = '" + parameter.getValue() + "'\n")
                .collect(Collectors.joining());
    }

    String text() {
        StringBuilder text = new StringBuilder("cluster: lab\nnode: " + host + "\nstate_directory: " + Host.HOME + host
                + "/state\nraft_directory: " + Host.RAFT_DISK + "/log\nsecrets_directory: " + Host.HOME
                + "secrets\nlease_directory: /run/quorate\n");
        text.append(
                "listen: {raft: \"0.0.0.0:" + Lab.RAFT_PORT + "\", api: \"0.0.0.0:" + Lab.API_PORT + "\"}\npeers:\n");
        for (String name : shape.hostNames()) {
            text.append("  - {name: " + name + ", raft: \"" + address.apply(name) + ":" + Lab.RAFT_PORT + "\", api: \""
                    + address.apply(name) + ":" + Lab.API_PORT + "\"");
            if (shape.hasData(name)) {
                text.append(", postgres: \"" + address.apply(name) + ":" + Lab.POSTGRES_PORT + "\"");
            }
            text.append("}\n");
        }
        if (shape.hasData(host)) {
            text.append("postgres:\n  data: " + Host.DATA_DISK + "/data\n  listen: \"0.0.0.0:" + Lab.POSTGRES_PORT
                    + "\"\n");
            if (!shape.parameters().isEmpty()) {
                text.append("  config: " + Host.HOME + host + "/" + PARAMETERS + "\n");
            }
        } else {
            text.append("kind: witness\n");
        }
        return text.toString();
    }
}
