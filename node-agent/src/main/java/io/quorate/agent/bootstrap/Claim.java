package io.quorate.agent.bootstrap;

import io.quorate.consensus.model.NodeId;

/**
 * A process that waits to found the cluster as this node.
 *
 * @param claimant its random word; another process, another word, also on a copied disk
 * @param address where it was met, for people
 * @param isReached it answers at the node's address: who only asks in the node's name may be anywhere
 */
record Claim(NodeId node, String claimant, String address, boolean isReached) {}
