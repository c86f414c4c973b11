/** Reads and writes the data directory and the state files that belong to it, and runs the PostgreSQL programs. */
@NullMarked
package io.quorate.agent.postgres.datadir;

import org.jspecify.annotations.NullMarked;
