/** The background tasks that keep replication slots, WAL archiving and the server in line with the cluster state. */
@NullMarked
package io.quorate.agent.feature.reconcile;

import org.jspecify.annotations.NullMarked;
