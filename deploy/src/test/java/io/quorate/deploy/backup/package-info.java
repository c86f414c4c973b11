/**
 * Tests backups, the WAL archive and restores.
 * Start reading at {@code BackupIT}.
 */
@NullMarked
package io.quorate.deploy.backup;

import org.jspecify.annotations.NullMarked;
