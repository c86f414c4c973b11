/**
 * Tests the ways in which applications find the primary.
 * Start reading at {@code HttpIT}.
 */
@NullMarked
package io.quorate.deploy.routing;

import org.jspecify.annotations.NullMarked;
