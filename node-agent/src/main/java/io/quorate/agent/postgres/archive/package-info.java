/** Keeps the WAL archive complete across changes of the primary. */
@NullMarked
package io.quorate.agent.postgres.archive;

import org.jspecify.annotations.NullMarked;
