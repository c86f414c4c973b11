/**
 * The agent's read-only HTTP interface for load balancers and monitoring: health checks with Patroni's paths and status
 * codes, JSON documents, and metrics.
 *
 * <p>Every response is computed from one {@link io.quorate.agent.api.http.NodeSnapshot}, without side effects, on a
 * dedicated thread. This package has no access to the control loop, the lease clock or PostgreSQL, so it cannot disturb
 * them. Start reading at {@link io.quorate.agent.api.http.HealthChecks}.
 */
@NullMarked
package io.quorate.agent.api.http;

import org.jspecify.annotations.NullMarked;
