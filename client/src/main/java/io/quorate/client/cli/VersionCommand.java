package io.quorate.client.cli;

import io.quorate.client.AgentVersion;
import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Prints the version of this program and, if endpoints are given, the versions of the agents. */
@Command(
        name = "version",
        sortOptions = false,
        description =
                "Show the version of clusterctl and, if endpoints are given, of the agents and their PostgreSQL servers.",
        footer = "  clusterctl version")
public final class VersionCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    VersionCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        List<AgentVersion> agents = invocation.endpoints().isPresent() ? ask() : List.of();
        String own = BuildVersion.read();
        invocation.result(() -> VersionText.json(own, agents), () -> VersionText.table(own, agents));
        long silent = agents.stream().filter(this::isSilent).count();
        boolean hasNoAnswer = !agents.isEmpty() && silent == agents.size();
        return (hasNoAnswer ? ExitCode.NO_QUORUM : ExitCode.OK).number();
    }

    private List<AgentVersion> ask() {
        try (ClusterClient client = invocation.connect()) {
            return client.versions(invocation.timeout(TIMEOUT));
        }
    }

    /** Returns true if the agent did not respond, and in that case also prints the reason to stderr. */
    private boolean isSilent(AgentVersion version) {
        return version.accept(new AgentVersion.Handler<>() {
            @Override
            public Boolean told(AgentVersion.Told reported) {
                return false;
            }

            @Override
            public Boolean silent(AgentVersion.Silent silent) {
                invocation.progress("clusterctl: " + silent.endpoint() + ": " + silent.reason());
                return true;
            }
        });
    }
}
