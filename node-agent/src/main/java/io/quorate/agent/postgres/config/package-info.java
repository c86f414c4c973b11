/**
 * Configures the server: the files that the agent generates, client authentication, the cluster-wide parameters, and
 * the synchronous standbys. {@link io.quorate.agent.postgres.config.ServerContext} bundles the components that all
 * operations share.
 */
@NullMarked
package io.quorate.agent.postgres.config;

import org.jspecify.annotations.NullMarked;
