/** Upgrades a standby with hard links to its own relation files, for {@code upgrade-server --keep-standbys}. */
@NullMarked
package io.quorate.agent.postgres.standbyupgrade;

import org.jspecify.annotations.NullMarked;
