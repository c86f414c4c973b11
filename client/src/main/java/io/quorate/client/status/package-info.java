/** The read-only commands that show the status, the lease, the history and the event log. */
@NullMarked
package io.quorate.client.status;

import org.jspecify.annotations.NullMarked;
