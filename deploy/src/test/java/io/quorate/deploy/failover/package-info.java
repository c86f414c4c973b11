/**
 * Tests elections, and that a new primary has all acknowledged commits.
 * Start reading at {@code FailoverIT}.
 */
@NullMarked
package io.quorate.deploy.failover;

import org.jspecify.annotations.NullMarked;
