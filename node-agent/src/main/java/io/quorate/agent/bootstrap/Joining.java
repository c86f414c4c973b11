package io.quorate.agent.bootstrap;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.recovery.RecoveryFiles;
import io.quorate.agent.recovery.RecoveryOrder;
import io.quorate.agent.recovery.RecoveryRefusal;
import io.quorate.agent.recovery.RecoveryWork;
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
 * Prepares the first start of a node that was added to a running cluster: what the cluster says of it is written into the state
 * directory. Until that start the same can be done again.
 */
public final class Joining {
    private final AgentConfig config;
    private final FoundingFiles files;
    private final RecoveryFiles recovery;

    public Joining(AgentConfig config) {
        this.config = config;
        this.files = new FoundingFiles(config.directories().state());
        this.recovery = new RecoveryFiles(config.directories().state());
    }

    /**
     * Changes nothing.
     *
     * @throws JoinRefusal if an agent runs here, or this node has a Raft log: then it belongs to a group, unless that went on without it
     */
    public void check() throws JoinRefusal {
        try {
            if (new RecoveryWork(config).isAgentRunning()) {
                throw new JoinRefusal("the agent of " + config.node() + " is running: stop it first");
            }
            Optional<Path> log = isLeftBehind() ? Optional.empty() : log();
            if (log.isPresent()) {
                throw new JoinRefusal(
                        "the Raft directory " + config.directories().raft()
                                + " holds a log, or something else (" + log.get()
                                + "): if this node lost nothing, start its agent; else move that directory away first");
            }
        } catch (RecoveryRefusal e) {
            throw new JoinRefusal("whether an agent runs here cannot be told: " + e.getMessage());
        } catch (IOException e) {
            throw new JoinRefusal("what this node has taken part in cannot be read: " + e.getMessage());
        }
    }

    /** A file that may be one's. A first start that was broken off before the marker has only made the directory. */
    private Optional<Path> log() throws IOException {
        Path raft = config.directories().raft();
        String group = recovery.readOrder().map(RecoveryOrder::name).orElse("");
        return files.readMarker().isPresent()
                ? RaftDirectory.anythingAfterRecovery(raft)
                : new RaftDirectory(raft, config.cluster(), group).anythingUsedAfterRecovery();
    }

    /** As at a start: once it takes part in a later group, the one that went on without it is over, too. */
    private boolean isLeftBehind() throws IOException {
        int present = files.readMarker().map(FoundingRecord::recovery).orElse(0);
        int ordered = recovery.readOrder().map(RecoveryOrder::number).orElse(0);
        return recovery.readLeftBehindBy() > Math.max(present, ordered);
    }

    /**
     * Durable when it returns; the next start of the agent joins.
     *
     * @param reply what the coordinator has said
     * @param members api addresses of some of them, for the first start to ask again
     * @return as what the cluster knows this node
     * @throws JoinRefusal if that does not fit the configuration, or cannot be written down
     */
    public Member take(JoinReply reply, Collection<Address> members) throws JoinRefusal {
        try {
            Member member = MemberCodec.fromProto(reply.getMember());
            requireSame(member);
            requireNew(member);
            Optional<RecoveryOrder> order = reply.getRecoveryOrder().isEmpty()
                    ? Optional.empty()
                    : Optional.of(RecoveryOrder.parse(reply.getRecoveryOrder()));
            // First: with a marker and without its log this node starts in no group at all.
            files.forget();
            if (order.isPresent()) {
                begin(order.get());
            }
            files.writeWord(
                    new FoundingRecord(
                            config.cluster(),
                            config.node(),
                            FoundingRecord.newWord(),
                            new TreeSet<>(),
                            order.map(RecoveryOrder::number).orElse(0),
                            member.raftIncarnation()),
                    members);
            return member;
        } catch (LogStartException e) {
            throw new JoinRefusal(String.valueOf(e.getMessage()));
        } catch (CodecException | RecoveryRefusal e) {
            throw new JoinRefusal("the cluster's answer cannot be used: " + e.getMessage());
        } catch (IOException e) {
            throw new JoinRefusal("the answer cannot be written into the state directory: " + e.getMessage());
        }
    }

    /** What is left of the group before the recovery is put aside. */
    private void begin(RecoveryOrder order) throws IOException, LogStartException {
        new RaftDirectory(config.directories().raft(), config.cluster(), order.name()).retireOthers();
        recovery.writeOrder(order);
    }

    /** Under this identity it may have voted: with an empty log it would have forgotten for whom. */
    private void requireNew(Member recorded) throws IOException, JoinRefusal {
        int known = files.readMarker().map(FoundingRecord::raftIncarnation).orElse(0);
        if (known == recorded.raftIncarnation() && !isLeftBehind()) {
            throw new JoinRefusal(config.node()
                    + " has joined already, and its log is lost: take it in anew with 'clusterctl member replace "
                    + config.node() + "'");
        }
    }

    private void requireSame(Member recorded) throws JoinRefusal {
        Member configured = config.self();
        if (recorded.kind() != configured.kind()
                || !recorded.raftAddress().equals(configured.raftAddress())
                || !recorded.apiAddress().equals(configured.apiAddress())
                || !recorded.postgresAddress().equals(configured.postgresAddress())) {
            throw new JoinRefusal("the cluster knows " + config.node() + " as " + addresses(recorded)
                    + ", peers of the configuration as " + addresses(configured) + ": both must be the same");
        }
    }

    private static String addresses(Member member) {
        return member.kind() + " with raft " + member.raftAddress() + ", api " + member.apiAddress()
                + (member.isData() ? ", postgres " + member.postgresAddress() : "");
    }
}
