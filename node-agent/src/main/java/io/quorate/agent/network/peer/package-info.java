/**
 * Communication between agents: forwarding proposals to the Raft leader's agent, broadcasting each node's status, and
 * the probe before a cluster is bootstrapped. It also coordinates the migration to TLS and the upgrade of the storage
 * format.
 *
 * <p>This package makes no decisions. A command that was submitted without a response is reported as unknown and never
 * sent again. Start reading at {@link io.quorate.agent.network.peer.ProposalRouter} and
 * {@link io.quorate.agent.network.peer.StatusBoard}.
 */
@NullMarked
package io.quorate.agent.network.peer;

import org.jspecify.annotations.NullMarked;
