package io.quorate.agent.app.cli;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.app.bootstrap.SetupState;
import io.quorate.agent.config.AgentConfig;
import java.io.PrintWriter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Defines the options with which scripts run {@code init} and {@code join}, and prints the result. */
final class ScriptOptions {
    @Option(
            names = "--if-needed",
            description =
                    "Succeed without a change if this machine is already set up as this node of this cluster. The other options are then not applied.")
    private boolean isRepeatable;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    private boolean isJson;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description =
                    "Output format: text or json. The JSON object has the fields cluster, node, changed and initialized. Until the cluster is created, init adds join, with address, expires and the secret tokens by node. Default: text.")
    void setOutput(String format) {
        isJson = format.equalsIgnoreCase("json");
        if (!isJson && !format.equalsIgnoreCase("text")) {
            throw new ParameterException(
                    spec.commandLine(), "invalid value \"" + format + "\" for --output: expected text or json");
        }
    }

    boolean isRepeatable() {
        return isRepeatable;
    }

    boolean isJson() {
        return isJson;
    }

    /** Returns the stream for progress messages, which must not be mixed with JSON. */
    PrintWriter messages() {
        return isJson ? spec.commandLine().getErr() : spec.commandLine().getOut();
    }

    void printUnchanged(AgentConfig node, SetupState state) {
        messages().println(node.node() + " is already set up for cluster " + node.cluster() + ". Nothing was changed");
        print(result(node, false, state));
    }

    void printJoined(AgentConfig node) {
        print(result(node, true, SetupState.PREPARED));
    }

    void print(ObjectNode result) {
        if (isJson) {
            spec.commandLine().getOut().println(result.toPrettyString());
        }
    }

    static ObjectNode result(AgentConfig node, boolean isChanged, SetupState state) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("cluster", node.cluster())
                .put("node", node.node().name())
                .put("changed", isChanged)
                .put("initialized", state == SetupState.INITIALIZED);
    }
}
