/**
 * The client library for the agents' admin service. The entry point is {@link io.quorate.client.ClusterClient}, which
 * queries every endpoint, finds the coordinator, and distinguishes a request that had no effect from one with an
 * unknown outcome. The packages {@code view} and {@code render} have no side effects, and {@code cli} is the command
 * line. Only this package uses gRPC, and it does not depend on the agent or the consensus module. Start reading at
 * {@code ClusterClient}, then {@code CoordinatorSearch}.
 */
@NullMarked
package io.quorate.client;

import org.jspecify.annotations.NullMarked;
