/** Contains the transport security code that the Raft port and the agent's API port share. */
@NullMarked
package io.quorate.consensus.transport;

import org.jspecify.annotations.NullMarked;
