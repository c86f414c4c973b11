/** Provides what makes a rewind repeatable: the WAL and file sizes saved before pg_rewind, and checks of the WAL on both servers. */
@NullMarked
package io.quorate.agent.postgres.rewind;

import org.jspecify.annotations.NullMarked;
