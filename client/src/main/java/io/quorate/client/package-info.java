/**
 * The client library for the agents' admin service. The entry point is {@link io.quorate.client.ClusterClient}, which
 * queries every endpoint, finds the coordinator, and distinguishes a request that had no effect from one with an
 * unknown outcome. Start reading there, then at {@code CoordinatorSearch}.
 *
 * <p>The subpackages implement {@code clusterctl}: {@code cli} is the program, {@code invocation} is what the commands
 * share, {@code model} and {@code output} have no side effects, and {@code startup} shortens the start. Each of the
 * others contains the commands of one feature. Only this package, {@code startup} and {@code pool} may use gRPC, and no
 * package depends on the agent or the consensus module. {@code ArchitectureTest} lists the packages in dependency
 * order.
 */
@NullMarked
package io.quorate.client;

import org.jspecify.annotations.NullMarked;
