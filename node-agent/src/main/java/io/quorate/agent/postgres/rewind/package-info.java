/**
 * Makes an interrupted rewind repeatable: saves the WAL and the relation file sizes before pg_rewind runs, and checks
 * the WAL on both servers.
 */
@NullMarked
package io.quorate.agent.postgres.rewind;

import org.jspecify.annotations.NullMarked;
