/**
 * The connections between agents, and what all gRPC services share: TLS, authorization and error statuses.
 */
@NullMarked
package io.quorate.agent.network;

import org.jspecify.annotations.NullMarked;
