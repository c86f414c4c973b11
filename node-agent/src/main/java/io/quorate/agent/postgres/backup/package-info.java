/**
 * The backup settings and the description of a stored backup, which the adapter needs to fetch WAL and to clone.
 */
@NullMarked
package io.quorate.agent.postgres.backup;

import org.jspecify.annotations.NullMarked;
