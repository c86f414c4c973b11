package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrders;
import io.quorate.agent.feature.quorumrecovery.RecoveryRefusal;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.ratis.LogStartException;
import io.quorate.consensus.ratis.RaftDirectory;
import io.quorate.proto.v1.JoinReply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Prepares the first start of a node that was added to a running cluster, by writing the cluster's information about
 * the node to the state directory. This can be repeated until the first start.
 */
public final class JoinPreparation {
    private final AgentConfig config;
    private final BootstrapFiles files;
    private final RecoveryFiles recovery;

    public JoinPreparation(AgentConfig config) {
        this.config = config;
        this.files = new BootstrapFiles(config.directories().state());
        this.recovery = new RecoveryFiles(config.directories().state());
    }

    /**
     * Checks that this node can join, without changing anything.
     *
     * @throws JoinRefusal if an agent is running here, or if this node has a Raft log and so belongs to a Raft group,
     *     unless that group was recovered without it
     */
    public void check() throws JoinRefusal {
        try {
            requireStopped();
            Optional<Path> log = isLeftBehind() ? Optional.empty() : findRaftLogFile();
            if (log.isPresent()) {
                throw new JoinRefusal(
                        "Raft directory " + config.directories().raft() + " contains a Raft log or other files ("
                                + log.get()
                                + "): if this node has not lost any state, start its agent; after 'clusterctl member move', run the command that it printed; otherwise move the directory away first");
            }

        } catch (IOException e) {
            throw new JoinRefusal(
                    "could not determine whether this node has been part of a cluster: " + FailureText.of(e));
        }
    }

    /** Checks that no agent of this node is running on this machine. */
    public void requireStopped() throws JoinRefusal {
        try {
            if (new RecoveryOrders(config).isAgentRunning()) {
                throw new JoinRefusal("the agent of " + config.node() + " is running: stop it first");
            }
        } catch (RecoveryRefusal e) {
            throw new JoinRefusal("could not determine whether an agent is running on this machine: " + e.getMessage());
        }
    }

    /**
     * Returns the member in the coordinator's response, without changing anything.
     *
     * @throws JoinRefusal unless a move has replaced the Raft identity that is stored on this machine
     */
    public Member requireMoved(JoinReply reply) throws JoinRefusal, IOException {
        Member member;
        try {
            member = MemberCodec.fromProto(reply.getMember());
        } catch (CodecException e) {
            throw new JoinRefusal("invalid response from the cluster: " + e.getMessage());
        }
        if (member.moves() == 0) {
            throw new JoinRefusal(
                    config.node() + " has not been moved: run 'clusterctl member move' first, or omit --moved");
        }
        Optional<BootstrapRecord> marker = files.readMarker();
        if (marker.isEmpty()) {
            check();
            return member;
        }
        marker.get().requireOwner(config);
        if (!member.supersedes(marker.get().raftIncarnation()) && !isLeftBehind()) {
            throw new JoinRefusal(
                    config.node() + " has already been started at its new addresses: start its agent again");
        }
        return member;
    }

    /**
     * Works like {@link #store} for a node that has moved, and retires the Raft log of its previous identity. If this is
     * interrupted, the node refuses to start until it has been repeated.
     */
    public void storeAfterMove(JoinReply reply, Collection<Address> members) throws JoinRefusal, IOException {
        requireSame(requireMoved(reply));
        Optional<BootstrapRecord> marker = files.readMarker();
        if (marker.isPresent()) {
            String group = recovery.readOrder().map(RecoveryOrder::name).orElse("");
            new RaftDirectory(config.directories().raft(), config.cluster(), group)
                    .retireAfterMove(marker.get().raftIncarnation());
        }
        check();
        var _ = store(reply, members);
    }

    /**
     * Returns a file that may belong to a Raft log. A first start that was aborted before it wrote the marker has
     * created only the directory.
     */
    private Optional<Path> findRaftLogFile() throws IOException {
        Path raft = config.directories().raft();
        String group = recovery.readOrder().map(RecoveryOrder::name).orElse("");
        return files.readMarker().isPresent()
                ? RaftDirectory.findFileAfterRecovery(raft)
                : new RaftDirectory(raft, config.cluster(), group).findUsedFileAfterRecovery();
    }

    /**
     * Returns true if the quorum was recovered without this node. As at startup, this no longer applies once the node
     * belongs to a later Raft group.
     */
    boolean isLeftBehind() throws IOException {
        int present = files.readMarker().map(BootstrapRecord::recovery).orElse(0);
        int ordered = recovery.readOrder().map(RecoveryOrder::number).orElse(0);
        return recovery.readLeftBehindBy() > Math.max(present, ordered);
    }

    /**
     * Durably stores the coordinator's response, so that the next start of the agent joins the cluster.
     *
     * @param reply the coordinator's response
     * @param members the API addresses of some members, which the first start contacts again
     * @return the member record that the cluster has for this node
     * @throws JoinRefusal if the record does not match the configuration, or cannot be stored
     */
    public Member store(JoinReply reply, Collection<Address> members) throws JoinRefusal {
        try {
            Member member = MemberCodec.fromProto(reply.getMember());
            requireSame(member);
            requireNew(member);
            Optional<RecoveryOrder> order = reply.getRecoveryOrder().isEmpty()
                    ? Optional.empty()
                    : Optional.of(RecoveryOrder.parse(reply.getRecoveryOrder()));
            // Delete the marker first, because a node with a marker but no Raft log refuses to start in any group.
            files.deleteAll();
            if (order.isPresent()) {
                switchToRecoveredGroup(order.get());
            }
            files.writeToken(
                    new BootstrapRecord(
                            config.cluster(),
                            config.node(),
                            BootstrapRecord.newToken(),
                            new TreeSet<>(),
                            order.map(RecoveryOrder::number).orElse(0),
                            member.raftIncarnation()),
                    members);
            return member;
        } catch (LogStartException e) {
            throw new JoinRefusal(String.valueOf(e.getMessage()));
        } catch (CodecException | RecoveryRefusal e) {
            throw new JoinRefusal("invalid response from the cluster: " + e.getMessage());
        } catch (IOException e) {
            throw new JoinRefusal(
                    "could not write the cluster's response to the state directory: " + FailureText.of(e));
        }
    }

    /** Retires the remains of the Raft group from before the recovery, and stores the recovery order. */
    private void switchToRecoveredGroup(RecoveryOrder order) throws IOException, LogStartException {
        new RaftDirectory(config.directories().raft(), config.cluster(), order.name()).retireOthers();
        recovery.writeOrder(order);
    }

    /**
     * Rejects a Raft identity that this node has used before. The node may have voted under it, and an empty log would
     * lack that vote.
     */
    private void requireNew(Member recorded) throws IOException, JoinRefusal {
        int known = files.readMarker().map(BootstrapRecord::raftIncarnation).orElse(0);
        if (known == recorded.raftIncarnation() && !isLeftBehind()) {
            throw new JoinRefusal(config.node()
                    + " has already joined the cluster and has lost its Raft log: add it again with 'clusterctl member replace "
                    + config.node() + "'");
        }
    }

    private void requireSame(Member recorded) throws JoinRefusal {
        Member configured = config.self();
        if (recorded.kind() != configured.kind()
                || recorded.isVoter() != configured.isVoter()
                || !recorded.raftAddress().equals(configured.raftAddress())
                || !recorded.apiAddress().equals(configured.apiAddress())
                || !recorded.postgresAddress().equals(configured.postgresAddress())) {
            throw new JoinRefusal("the cluster has recorded " + config.node() + " as " + addresses(recorded)
                    + ", but peers in the configuration lists it as " + addresses(configured) + ": the two must match");
        }
    }

    private static String addresses(Member member) {
        return member.kind() + (member.isVoter() ? "" : " (voter: false)") + " with raft " + member.raftAddress()
                + ", api " + member.apiAddress() + (member.isData() ? ", postgres " + member.postgresAddress() : "");
    }
}
