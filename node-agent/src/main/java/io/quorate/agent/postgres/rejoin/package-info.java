/** Brings a node back as a standby by a rewind or a clone, and retains the data that this would discard. */
@NullMarked
package io.quorate.agent.postgres.rejoin;

import org.jspecify.annotations.NullMarked;
