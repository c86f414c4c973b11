package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.pki.MemberIncarnation;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.util.Optional;

/** Describes what an earlier {@code quorate-agent init} or {@code join} has left on this machine. */
public enum SetupState {
    /** The agent could not start as this node. */
    MISSING,
    /** The first start of the agent is prepared, or is waiting for the other nodes. */
    PREPARED,
    /** The node belongs to its cluster and has its Raft log. */
    INITIALIZED;

    /**
     * Reads the state without changing anything. The agent may be running.
     *
     * @param wanted the state of an earlier incarnation does not count, because that node has been replaced
     * @throws JoinRefusal if the state directory belongs to another node or cluster
     */
    public static SetupState of(AgentConfig config, MemberIncarnation wanted) throws IOException, JoinRefusal {
        BootstrapFiles files = new BootstrapFiles(config.directories().state());
        // A running agent writes the marker and then deletes the token, so this order finds at least one of them.
        Optional<BootstrapRecord> token = files.readToken();
        Optional<BootstrapRecord> marker = files.readMarker();
        BootstrapRecord stored = marker.or(() -> token).orElse(null);
        if (stored == null) {
            return MISSING;
        }
        stored.requireOwner(config);
        boolean isReplaced = stored.recovery() == wanted.recovery()
                ? stored.raftIncarnation() < wanted.raftIncarnation()
                : stored.recovery() < wanted.recovery();
        if (isReplaced || new JoinPreparation(config).isLeftBehind()) {
            return MISSING;
        }
        if (marker.isPresent()) {
            return RaftDirectory.isEmptyAfterRecovery(config.directories().raft()) ? MISSING : INITIALIZED;
        }
        return stored.isJoining() || stored.isBootstrapRequested() ? PREPARED : MISSING;
    }
}
