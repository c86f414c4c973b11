package io.quorate.agent.network.rpc;

import io.quorate.consensus.model.NodeId;

/**
 * Identifies the agent that answers an API call.
 *
 * @param cluster the configured cluster name, which is used in responses before the cluster is created
 */
public record ApiIdentity(String cluster, NodeId node, String agentVersion) {}
