/** Restores a backup into a new data directory, for a running cluster or for a new one. */
@NullMarked
package io.quorate.agent.feature.backup.restore;

import org.jspecify.annotations.NullMarked;
