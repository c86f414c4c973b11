/** Builders of observations for tests. A test specifies only what differs from a healthy three-node cluster. */
@NullMarked
package io.quorate.agent.core.observation;

import org.jspecify.annotations.NullMarked;
