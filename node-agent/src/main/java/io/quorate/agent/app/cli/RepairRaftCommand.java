package io.quorate.agent.app.cli;

import io.quorate.agent.app.bootstrap.RaftRepair;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.service.AgentLock;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

/** Confirms that the node's Raft log is lost, or that its history may be given up. */
@Command(
        name = "repair-raft",
        description =
                "Let this node rejoin under a new Raft identity at the next start of its agent. Run it if the Raft directory is lost or contradicts the cluster. The command does not change the database.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent repair-raft")
final class RepairRaftCommand extends OwnerCommand {
    RepairRaftCommand(CliContext context) {
        super(context);
    }

    @Override
    List<String> run(AgentConfig agent) throws IOException {
        AgentLock lock = AgentLock.tryAcquire(agent.directories().state())
                .orElseThrow(() ->
                        new IOException("an agent is running for node " + agent.node() + ": stop the agent first"));
        try (lock) {
            if (!RaftRepair.replaceRecord(agent)) {
                RaftRepair repair = RaftRepair.of(agent)
                        .orElseThrow(() -> new IOException(agent.node() + " has no Raft identity in "
                                + agent.directories().state() + ": start the agent, which reports what is missing"));
                if (!repair.isNeeded()) {
                    throw new IOException("the Raft log of " + agent.node()
                            + " is not lost: start the agent, which checks the log and repairs any damage");
                }
                repair.begin();
            }
        }
        return List.of("Start the agent. " + agent.node() + " then rejoins under a new Raft identity.");
    }
}
