/**
 * Implements the API that clusterctl and other clients use, and the gRPC server that serves both clients and other
 * agents.
 *
 * <p>Responses are computed by {@code core.decision.operator} from one {@link io.quorate.agent.core.observation.ClusterView}.
 * Changes are proposed to the Raft log like any other command. The exception is quorum recovery, where there is no
 * working Raft log and the agent exits to execute the plan ({@link io.quorate.agent.api.grpc.RecoveryCalls}). Nothing in
 * this package acts on PostgreSQL. Start reading at {@link io.quorate.agent.api.grpc.ClusterService}.
 */
@NullMarked
package io.quorate.agent.api.grpc;

import org.jspecify.annotations.NullMarked;
