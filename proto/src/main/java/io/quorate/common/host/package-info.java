/** Finds the agents that are configured on this host. */
@NullMarked
package io.quorate.common.host;

import org.jspecify.annotations.NullMarked;
