package io.quorate.agent.bootstrap;

import io.quorate.agent.config.AgentConfig;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Has the next start of this node's agent found the cluster, without {@code --bootstrap}. What says so is the file with the founding word, which
 * goes when the cluster has been founded: no later start finds it, and neither does one with lost disks.
 */
public final class FirstStart {
    private final AgentConfig config;
    private final FoundingFiles files;

    public FirstStart(AgentConfig config) {
        this.config = config;
        this.files = new FoundingFiles(config.directories().state());
    }

    /**
     * Changes nothing.
     *
     * @throws JoinRefusal if this node has taken part in a cluster
     */
    public void check() throws JoinRefusal {
        try {
            if (files.readMarker().isPresent()) {
                throw new JoinRefusal(
                        config.node() + " has been initialised already, and founds no cluster again: start its agent;"
                                + " 'clusterctl member add' takes in more nodes");
            }
            if (!new RaftDirectory(config.directories().raft(), config.cluster(), "").isUnused()) {
                throw new JoinRefusal("the Raft directory "
                        + config.directories().raft() + " holds a log: a new cluster begins without one");
            }
        } catch (IOException e) {
            throw new JoinRefusal("what this node has taken part in cannot be read: " + e.getMessage());
        }
    }

    /**
     * Durable when it returns. Can be done again, also while the founding waits: a word that others may have heard stays.
     *
     * @param lastDay on which a start founds by itself, in days since 1970: as long as the invitations are good. So a machine that is
     *     restored from a copy of this very moment does not take part once more, long after
     */
    public void prepare(long lastDay) throws JoinRefusal {
        check();
        try {
            Optional<FoundingRecord> told = files.readWord()
                    .filter(word -> !word.isJoining()
                            && word.cluster().equals(config.cluster())
                            && word.node().equals(config.node()));
            String word = told.map(FoundingRecord::word).orElseGet(FoundingRecord::newWord);
            files.writeWord(
                    new FoundingRecord(config.cluster(), config.node(), word, new TreeSet<>()).foundingUntil(lastDay));
        } catch (IOException e) {
            throw new JoinRefusal("the founding cannot be written into the state directory: " + e.getMessage());
        }
    }
}
