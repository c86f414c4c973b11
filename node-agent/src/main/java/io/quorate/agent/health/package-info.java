/** The background tasks that monitor the PostgreSQL server and the free disk space of this node. */
@NullMarked
package io.quorate.agent.health;

import org.jspecify.annotations.NullMarked;
