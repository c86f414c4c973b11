/**
 * The background tasks that monitor the PostgreSQL server and the free disk space of this node. They keep disk space
 * available for the Raft log, and request a switchover when only the primary is out of disk space.
 */
@NullMarked
package io.quorate.agent.feature.health;

import org.jspecify.annotations.NullMarked;
