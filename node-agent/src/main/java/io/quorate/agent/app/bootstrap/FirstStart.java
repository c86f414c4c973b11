package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.AgentConfig;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Makes the next start of this node's agent bootstrap the cluster, without {@code --bootstrap}. The request is stored
 * in the file with the bootstrap token. That file is deleted once the cluster exists, so neither a later start nor a
 * start after a disk loss finds it.
 */
public final class FirstStart {
    private final AgentConfig config;
    private final BootstrapFiles files;

    public FirstStart(AgentConfig config) {
        this.config = config;
        this.files = new BootstrapFiles(config.directories().state());
    }

    /**
     * Checks that this node can bootstrap a cluster, without changing anything.
     *
     * @throws JoinRefusal if this node has already been part of a cluster
     */
    public void check() throws JoinRefusal {
        try {
            if (files.readMarker().isPresent()) {
                throw new JoinRefusal(
                        config.node()
                                + " is already initialised and cannot create another cluster: start its agent, and use 'clusterctl member add' to add more nodes");
            }
            if (!new RaftDirectory(config.directories().raft(), config.cluster(), "").isUnused()) {
                throw new JoinRefusal("Raft directory " + config.directories().raft()
                        + " already contains a Raft log: a new cluster requires an empty directory");
            }
        } catch (IOException e) {
            throw new JoinRefusal(
                    "could not determine whether this node has been part of a cluster: " + FailureText.of(e));
        }
    }

    /**
     * Durably records the bootstrap request. This may be repeated, even while the bootstrap is waiting, because an
     * existing token that other nodes may have seen is kept.
     *
     * @param lastDay the last day on which a start bootstraps automatically, in days since 1970. It matches the expiry
     *     of the join tokens, so that a machine that is restored much later from a snapshot of this moment does not
     *     take part again
     */
    public void prepare(long lastDay) throws JoinRefusal {
        check();
        try {
            Optional<BootstrapRecord> existing = files.readToken()
                    .filter(token -> !token.isJoining()
                            && token.cluster().equals(config.cluster())
                            && token.node().equals(config.node()));
            String word = existing.map(BootstrapRecord::token).orElseGet(BootstrapRecord::newToken);
            files.writeToken(new BootstrapRecord(config.cluster(), config.node(), word, new TreeSet<>())
                    .withBootstrapUntil(lastDay));
        } catch (IOException e) {
            throw new JoinRefusal("could not write the bootstrap request to the state directory: " + FailureText.of(e));
        }
    }

    /** Returns true if a bootstrap request is recorded and has not expired. */
    public boolean isPrepared() throws IOException {
        return files.readToken().filter(BootstrapRecord::isBootstrapRequested).isPresent();
    }
}
