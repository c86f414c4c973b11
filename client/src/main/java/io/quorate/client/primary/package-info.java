/** The commands that control which node is primary: switchover, failover, pause and resume, and stop and start. */
@NullMarked
package io.quorate.client.primary;

import org.jspecify.annotations.NullMarked;
