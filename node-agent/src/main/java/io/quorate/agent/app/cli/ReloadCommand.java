package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.StartChecks;
import io.quorate.agent.service.AgentReload;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;

/** Implements {@code quorate-agent reload}, which systemd runs for {@code systemctl reload}. */
@Command(
        name = "reload",
        description =
                "Make the running agent read its configuration file again. It applies hooks, load_balance and primary_crash, and names the other changed settings. To reload PostgreSQL, use 'clusterctl reload'.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent reload")
final class ReloadCommand extends OwnerCommand {
    ReloadCommand(CliContext context) {
        super(context);
    }

    @Override
    List<String> run(AgentConfig agent) throws IOException {
        List<String> failures = StartChecks.failuresOfRunningNode(agent, Set.of());
        if (!failures.isEmpty()) {
            throw new IOException(String.join("; ", failures));
        }
        List<String> messages = AgentReload.request(agent.directories().state());
        return messages.isEmpty() ? List.of("no setting has changed") : messages;
    }
}
