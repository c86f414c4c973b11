/** Implements the commands that promote and demote a whole cluster. */
@NullMarked
package io.quorate.client.standby;

import org.jspecify.annotations.NullMarked;
