/** Finds the agents that are configured on this host, and describes the errors of its files and its resolver. */
@NullMarked
package io.quorate.common.host;

import org.jspecify.annotations.NullMarked;
