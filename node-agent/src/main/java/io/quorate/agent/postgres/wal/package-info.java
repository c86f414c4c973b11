/** WAL segments, timeline history files, and the point at which two histories diverge. */
@NullMarked
package io.quorate.agent.postgres.wal;

import org.jspecify.annotations.NullMarked;
