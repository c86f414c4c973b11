/**
 * Tests clusters with a node that is slow, half connected, reverted or damaged.
 * Start reading at {@code DegradedIT}.
 */
@NullMarked
package io.quorate.deploy.degradation;

import org.jspecify.annotations.NullMarked;
