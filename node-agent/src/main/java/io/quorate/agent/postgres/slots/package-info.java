/** Manages replication slots: the physical slots of the standbys, and the permanent slots that survive a failover. */
@NullMarked
package io.quorate.agent.postgres.slots;

import org.jspecify.annotations.NullMarked;
