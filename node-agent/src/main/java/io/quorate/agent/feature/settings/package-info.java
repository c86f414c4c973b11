/** Validates changes of the cluster-wide PostgreSQL configuration, and applies them to the local server. */
@NullMarked
package io.quorate.agent.feature.settings;

import org.jspecify.annotations.NullMarked;
