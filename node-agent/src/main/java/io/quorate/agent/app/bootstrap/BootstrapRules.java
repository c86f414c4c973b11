package io.quorate.agent.app.bootstrap;

import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Decides whether a node may start its Raft server, may bootstrap the cluster, or must refuse to start. This class has
 * no side effects.
 *
 * <p>A node that has never voted must not be confused with one that has voted and lost its state. The marker file
 * distinguishes the two. If the marker was lost together with the Raft log, the bootstrap tokens do: a bootstrap is
 * identified by the random tokens of all its voters, a wiped node generates a new token, and the initialised nodes know
 * only the old one.
 */
final class BootstrapRules {
    static final String SECOND_CLUSTER_NOTE = "this prevents two nodes with wiped disks from creating a second cluster";

    private BootstrapRules() {}

    /** Returns the decision for a node that has not probed any other node. */
    static BootstrapDecision decide(BootstrapFacts facts) {
        return decide(facts, Map.of(), "", List.of());
    }

    /**
     * Returns the decision based on the local state and the responses of the other voters.
     *
     * @param answers the responses of the other voters; a voter without an entry has not responded
     * @param claimant the random ID of this process
     * @param claims the other processes that are known to be waiting for the bootstrap
     * @throws IllegalArgumentException if the node may bootstrap but has no token, which is a bug in the caller
     */
    static BootstrapDecision decide(
            BootstrapFacts facts, Map<NodeId, ProbeAnswer> answers, String claimant, List<BootstrapClaim> claims) {
        if (facts.marker().isPresent()) {
            return withMarker(facts, facts.marker().get());
        }
        if (!facts.isRaftDirectoryEmpty()) {
            return new BootstrapDecision.Refuse(
                    "the Raft directory contains a Raft log, but the marker file 'initialised' is missing from the state directory: the marker was lost, or the log was copied from another machine. Mount the volume of the state directory. If it is lost, move the Raft directory away, run 'clusterctl member replace "
                            + facts.node() + "', and run the join command that it prints");
        }
        if (facts.isJoining()) {
            return facts.isBootstrap()
                    ? new BootstrapDecision.Refuse(
                            "this node was added to an existing cluster: start it without --bootstrap")
                    : new BootstrapDecision.Join();
        }
        if (!facts.isBootstrap()) {
            return new BootstrapDecision.Refuse(
                    "this node has never been initialised, and its Raft directory is empty. To create a new cluster, run 'quorate-agent init', or use --bootstrap for the very first start of every node. A node that lost its disks or joins later must be added as a new member instead (clusterctl member add, then quorate-agent join): "
                            + SECOND_CLUSTER_NOTE);
        }
        return withOthers(facts, answers, claimant, claims);
    }

    private static BootstrapDecision withMarker(BootstrapFacts facts, BootstrapRecord marker) {
        if (!marker.cluster().equals(facts.cluster()) || !marker.node().equals(facts.node())) {
            return new BootstrapDecision.Refuse("the state directory belongs to node " + marker.node() + " of cluster "
                    + marker.cluster() + ", but the configuration specifies node " + facts.node() + " of cluster "
                    + facts.cluster()
                    + ": a state directory must not be copied, and node and cluster names cannot be changed");
        }
        if (facts.isRaftDirectoryEmpty()) {
            return new BootstrapDecision.Refuse(
                    "this node is initialised, but its Raft directory is empty or has no Raft log of this cluster: the log is lost, or its volume is not mounted. Mount the volume or, if the log is lost, run 'quorate-agent repair-raft', which keeps the database; then start the agent. (If the cluster has never held any data, empty the state directories of all nodes and start them with --bootstrap.)");
        }
        return new BootstrapDecision.Start();
    }

    private static BootstrapDecision withOthers(
            BootstrapFacts facts, Map<NodeId, ProbeAnswer> answers, String claimant, List<BootstrapClaim> claims) {
        BootstrapRecord own = facts.tokenRecord()
                .orElseThrow(() -> new IllegalArgumentException(
                        "a node that may bootstrap the cluster must have a bootstrap token"));
        if (!own.cluster().equals(facts.cluster()) || !own.node().equals(facts.node())) {
            return new BootstrapDecision.Refuse("the state directory was used by node " + own.node() + " of cluster "
                    + own.cluster() + ", but the configuration specifies node " + facts.node() + " of cluster "
                    + facts.cluster() + ": give every node its own empty state directory");
        }
        BootstrapTally tally = new BootstrapTally(own, claimant, claims);
        ProbeAnswer none = new ProbeAnswer.None("has not been probed yet");
        new TreeSet<>(facts.others()).forEach(voter -> tally.count(voter, answers.getOrDefault(voter, none)));
        return tally.decide();
    }
}
