/** Notifies connection pools and the role change hook when the primary changes. */
@NullMarked
package io.quorate.agent.routing;

import org.jspecify.annotations.NullMarked;
