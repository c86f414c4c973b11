/**
 * The read-only commands that show the status, the lease, the history and the event log, print a connection string, or
 * wait for a state of the cluster.
 */
@NullMarked
package io.quorate.client.status;

import org.jspecify.annotations.NullMarked;
