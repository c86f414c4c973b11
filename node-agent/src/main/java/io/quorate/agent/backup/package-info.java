/**
 * When backups, proofs and dumps are made, by which node, and what people are told of them. Begin with {@code BackupSchedule}. What they consist of is in
 * {@code postgres.restore}.
 */
@NullMarked
package io.quorate.agent.backup;

import org.jspecify.annotations.NullMarked;
