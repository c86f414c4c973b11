package io.quorate.agent.app.bootstrap;

import io.quorate.consensus.model.NodeId;

/**
 * An agent process that is waiting to bootstrap the cluster as the given node.
 *
 * @param claimant the random ID of the process; every process has its own, even on a copied disk
 * @param address the address at which the process was seen, for messages
 * @param isReached whether the process responds at the node's address; a process that only sends probes in the node's
 *     name could be anywhere
 */
record BootstrapClaim(NodeId node, String claimant, String address, boolean isReached) {}
