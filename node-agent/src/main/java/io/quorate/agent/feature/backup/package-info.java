/**
 * Schedules and runs backups, verifications and dumps, and raises the backup alarms. The subpackages run pgBackRest and
 * perform restores.
 */
@NullMarked
package io.quorate.agent.feature.backup;

import org.jspecify.annotations.NullMarked;
