/** Notifies connection pools and the role change hook when the primary changes. */
@NullMarked
package io.quorate.agent.feature.routing;

import org.jspecify.annotations.NullMarked;
