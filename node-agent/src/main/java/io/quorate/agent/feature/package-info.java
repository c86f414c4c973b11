/**
 * The functions that a failover does not need, such as backups, upgrades, adoption and routing.
 */
@NullMarked
package io.quorate.agent.feature;

import org.jspecify.annotations.NullMarked;
