package io.quorate.deploy.manual;

import io.quorate.agent.app.cli.AgentCli;
import io.quorate.agent.app.cli.AgentLauncher;
import io.quorate.agent.app.cli.DataDirectoryOperations;
import io.quorate.client.cli.ClusterctlMain;
import java.io.PrintWriter;
import java.io.Writer;
import java.lang.reflect.Proxy;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;

/** Builds picocli's model of each program. No command is executed. */
public final class CommandModels {
    static final String CLUSTERCTL = "clusterctl";
    static final String AGENT = "quorate-agent";

    private CommandModels() {}

    /** Returns a new model, which the caller may modify. */
    public static CommandSpec of(String program) {
        if (program.equals(CLUSTERCTL)) {
            return ClusterctlMain.commandModel();
        }
        PrintWriter discarded = new PrintWriter(Writer.nullWriter());
        return new AgentCli(
                        unused(AgentLauncher.class),
                        unused(DataDirectoryOperations.class),
                        Map.of(),
                        discarded,
                        discarded)
                .commandModel();
    }

    private static <T> T unused(Class<T> type) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, values) -> {
                    throw new AssertionError("building the command model must not call " + method);
                }));
    }
}
