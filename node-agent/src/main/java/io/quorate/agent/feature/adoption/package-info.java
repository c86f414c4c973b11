/**
 * Adopts an existing PostgreSQL server: checks it beforehand, and records its parameters and access rules as the
 * cluster-wide configuration.
 */
@NullMarked
package io.quorate.agent.feature.adoption;

import org.jspecify.annotations.NullMarked;
