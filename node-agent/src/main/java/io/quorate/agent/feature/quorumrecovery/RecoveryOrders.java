package io.quorate.agent.feature.quorumrecovery;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.config.HostChange;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.command.ClusterCommand.RecoverCluster;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ratis.LogCondition;
import io.quorate.consensus.ratis.LogMarker;
import io.quorate.consensus.ratis.LogStartException;
import io.quorate.consensus.ratis.RaftDirectory;
import io.quorate.consensus.ratis.StateCopy;
import io.quorate.consensus.ratis.StoredLog;
import io.quorate.consensus.statemachine.QuorumRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Creates recovery orders from this node's Raft log, and accepts recovery orders. Both also work while the agent is
 * running; an accepted order takes effect at the agent's next start.
 */
public final class RecoveryOrders {
    private final String cluster;
    private final NodeId self;
    private final Directories directories;
    private final RecoveryFiles files;

    public RecoveryOrders(AgentConfig config) {
        this(config.cluster(), config.node(), config.directories());
    }

    public RecoveryOrders(String cluster, NodeId self, Directories directories) {
        this.cluster = cluster;
        this.self = self;
        this.directories = directories;
        this.files = new RecoveryFiles(directories.state());
    }

    /** Returns true if an agent on this node has the Raft log open. */
    public boolean isAgentRunning() throws RecoveryRefusal {
        try {
            return directory(order()).isInUse();
        } catch (LogStartException e) {
            throw new RecoveryRefusal(String.valueOf(e.getMessage()));
        }
    }

    /** Reads this node's Raft log, including entries that are not known to be committed. */
    public StoredLog log() throws RecoveryRefusal {
        Optional<RecoveryOrder> before = order();
        try {
            StoredLog stored = read(directory(before));
            // A Raft group that never started has no state beyond the recovery order that created it.
            return stored.applied().state().isBootstrapped() || before.isEmpty() || isDamaged(directory(before))
                    ? stored
                    : logFromOrder(before.get());
        } catch (LogStartException e) {
            throw new RecoveryRefusal(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Creates a recovery order from the state in this node's Raft log, without changing anything.
     *
     * @param lost the members that are permanently lost; all other members, including this node, are survivors
     * @throws RecoveryRefusal if no order can be created, with the reason
     */
    public RecoveryOrder create(Set<NodeId> lost, String requestedBy) throws RecoveryRefusal {
        return create(lost, Set.of(), Map.of(), requestedBy);
    }

    /** Works like {@link #create(Set, String)}, and moves survivors to the given hosts. */
    public RecoveryOrder create(Set<NodeId> lost, Set<NodeId> damaged, Map<NodeId, String> hosts, String requestedBy)
            throws RecoveryRefusal {
        if (lost.contains(self)) {
            throw new RecoveryRefusal("cannot declare " + self + " lost: it is the local node");
        }
        StoredLog log = log();
        Map<NodeId, Member> moved = moved(log.applied().state(), hosts);
        require(hosts.isEmpty() || !moved.isEmpty() || !lost.isEmpty(), "the nodes already have these addresses");
        try {
            return new RecoveryOrder(new RecoverCluster(
                    QuorumRecovery.recovered(log.applied().state(), lost, damaged, moved, requestedBy),
                    requestedBy,
                    log.term(),
                    log.index()));
        } catch (IllegalArgumentException e) {
            throw new RecoveryRefusal(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the members whose addresses change if they get the given hosts. */
    private static Map<NodeId, Member> moved(ClusterState state, Map<NodeId, String> hosts) throws RecoveryRefusal {
        Map<NodeId, Member> moved = new HashMap<>();
        for (Map.Entry<NodeId, String> host : hosts.entrySet()) {
            Member before = state.members().get(host.getKey());
            if (before == null) {
                throw new RecoveryRefusal(
                        "invalid value \"" + host.getKey() + "\" for --move: expected one of the members "
                                + state.members().keySet());
            }
            try {
                Member after = HostChange.of(before, host.getValue());
                if (!after.addresses().equals(before.addresses())) {
                    moved.put(after.id(), after);
                }
            } catch (IllegalArgumentException e) {
                throw new RecoveryRefusal("--move: " + e.getMessage());
            }
        }
        return moved;
    }

    /**
     * Works like {@link #pendingOrder(Set)}, but only for an order that also has the given hosts. Otherwise the operator is
     * correcting an address, which takes a further recovery.
     */
    public Optional<RecoveryOrder> pendingOrder(Set<NodeId> lost, Map<NodeId, String> hosts) throws RecoveryRefusal {
        Optional<RecoveryOrder> pending = pendingOrder(lost);
        return pending.isPresent()
                        && moved(pending.get().command().state(), hosts).isEmpty()
                ? pending
                : Optional.empty();
    }

    /**
     * Returns the order that this node has already accepted, if it excludes the given members and its Raft group has
     * not started yet. A repeated request must get that same order, because this node no longer accepts a different
     * one.
     */
    public Optional<RecoveryOrder> pendingOrder(Set<NodeId> lost) throws RecoveryRefusal {
        Optional<RecoveryOrder> accepted = order();
        if (accepted.isEmpty() || lost.stream().anyMatch(accepted.get().survivors()::contains)) {
            return Optional.empty();
        }
        try {
            boolean hasBegun = isDamaged(directory(accepted))
                    || read(directory(accepted)).applied().state().isBootstrapped();
            return hasBegun ? Optional.empty() : accepted;
        } catch (LogStartException e) {
            throw new RecoveryRefusal(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the other survivors at their previous addresses if the survivors are a majority, and may therefore still be a
     * working cluster. Returns an empty list otherwise, and for an order that this node has already accepted.
     */
    public List<Member> possibleQuorum(RecoveryOrder order) throws RecoveryRefusal {
        ClusterState last = log().applied().state();
        if (last.recovery() >= order.number() || !last.layout().hasMajority(order.survivors()::contains)) {
            return List.of();
        }
        return last.members().values().stream()
                .filter(member -> !member.id().equals(self) && order.survivors().contains(member.id()))
                .toList();
    }

    /**
     * Accepts the order and stores it durably. The agent applies it at its next start. Accepting the same order again
     * has no effect.
     *
     * @return the file in which the order is stored
     * @throws RecoveryRefusal if {@link #check} rejects the order, or the file cannot be written
     */
    public Path accept(RecoveryOrder order) throws RecoveryRefusal {
        check(order);
        try {
            files.writeOrder(order);
        } catch (IOException e) {
            throw new RecoveryRefusal("could not write the recovery order: " + FailureText.of(e));
        }
        return files.orderFile();
    }

    /**
     * Checks that this node can accept the order, without changing anything.
     *
     * @throws RecoveryRefusal if the order is not meant for this node, or is outdated
     */
    public void check(RecoveryOrder order) throws RecoveryRefusal {
        require(
                order.cluster().equals(cluster),
                "the recovery order is for cluster " + order.cluster() + ", but this node belongs to cluster "
                        + cluster);
        require(
                order.survivors().contains(self),
                "the survivors in the recovery order are " + order.survivors() + ", so " + self
                        + " is treated as lost");
        Optional<RecoveryOrder> before = order();
        if (before.equals(Optional.of(order))) {
            return;
        }
        require(
                order.number() == numberOf(before) + 1,
                "the order is for recovery " + order.number() + ", but this node has accepted "
                        + (before.isEmpty()
                                ? "no recovery order yet and expects recovery 1"
                                : "a different order, for recovery " + numberOf(before)));
        StoredLog own = log();
        require(
                !own.isAheadOf(order.command().logTerm(), order.command().logIndex()),
                "this node's Raft log is ahead of the log from which the recovery order was created (this node: term "
                        + own.term() + ", index " + own.index() + "; the order: term "
                        + order.command().logTerm() + ", index "
                        + order.command().logIndex()
                        + "): create the order on this node and apply it on the other survivors");
    }

    /** Reads what is left of a log that the agent has found to be damaged. */
    private StoredLog read(RaftDirectory directory) throws LogStartException, RecoveryRefusal {
        if (!isDamaged(directory)) {
            return directory.read();
        }
        StoredLog intact = directory.readIntactPart();
        int recovery = numberOf(order());
        return new StateCopy(directories.raftMarker())
                .read()
                .filter(copy -> copy.state().recovery() == recovery && copy.index() > intact.index())
                .map(copy -> new StoredLog(intact.term(), copy.index(), copy))
                .orElse(intact);
    }

    private boolean isDamaged(RaftDirectory directory) throws LogStartException {
        try {
            return LogMarker.read(directories.raftMarker())
                    .filter(marker -> marker.condition() == LogCondition.DAMAGED && marker.belongsTo(directory, self))
                    .isPresent();
        } catch (IOException e) {
            throw new LogStartException("could not read " + directories.raftMarker() + ": " + e, e);
        }
    }

    private RaftDirectory directory(Optional<RecoveryOrder> order) {
        return new RaftDirectory(
                directories.raft(), cluster, order.map(RecoveryOrder::name).orElse(""));
    }

    private Optional<RecoveryOrder> order() throws RecoveryRefusal {
        try {
            return files.readOrder();
        } catch (IOException e) {
            throw new RecoveryRefusal(FailureText.of(e));
        }
    }

    /**
     * Returns an empty log with the state of the order. The term and the index in the order belong to the previous Raft
     * group, and would rank this node above the survivors that have entries of the new group.
     */
    private static StoredLog logFromOrder(RecoveryOrder order) {
        return new StoredLog(0, 0, new AppliedState(0, order.command().state()));
    }

    private static int numberOf(Optional<RecoveryOrder> order) {
        return order.map(RecoveryOrder::number).orElse(0);
    }

    private static void require(boolean condition, String message) throws RecoveryRefusal {
        if (!condition) {
            throw new RecoveryRefusal(message);
        }
    }
}
