/**
 * Tests upgrades of Quorate and of PostgreSQL, and the released interfaces.
 * Start reading at {@code RollingUpgradeIT}.
 */
@NullMarked
package io.quorate.deploy.upgrade;

import org.jspecify.annotations.NullMarked;
