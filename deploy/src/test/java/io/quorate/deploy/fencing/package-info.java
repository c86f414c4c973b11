/**
 * Tests that a primary without a lease accepts no writes.
 * Start reading at {@code FencingIT}.
 */
@NullMarked
package io.quorate.deploy.fencing;

import org.jspecify.annotations.NullMarked;
