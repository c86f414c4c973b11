package io.quorate.agent.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.peer.FormatHold;
import io.quorate.agent.service.AgentLock;
import io.quorate.agent.settings.ConfigWatch;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code quorate-agent hold-format}, which gives an upgrade a trial period. */
@Command(
        name = "hold-format",
        description =
                "Keep the cluster at its current storage format, so that you can downgrade after all agents have been upgraded. Run it on one node, before you restart that node's agent with the new version.",
        mixinStandardHelpOptions = true,
        footer = {"  quorate-agent hold-format", "  quorate-agent hold-format --end"})
final class HoldFormatCommand extends OwnerCommand {
    @Option(
            names = "--end",
            description =
                    "End this node's hold. The cluster then switches to the newest format that all agents support.")
    private boolean isEnding;

    HoldFormatCommand(CliContext context) {
        super(context);
    }

    @Override
    List<String> run(AgentConfig agent) throws IOException, InterruptedException {
        new FormatHold(agent.directories().state()).set(!isEnding);
        if (!isEnding && AgentLock.isHeld(agent.directories().state())) {
            // The agent reports the hold after its next check, which must precede the last old agent's restart.
            Thread.sleep(ConfigWatch.INTERVAL.multipliedBy(2).toMillis());
        }
        return List.of(agent.node() + (isEnding ? " no longer holds" : " holds") + " back newer storage formats");
    }
}
