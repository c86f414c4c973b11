package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.postgres.backup.StoredBackup;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * A retention policy for full backups, with the meaning of {@code repo1-retention-full}.
 *
 * @param amount a number of full backups, or of days
 */
record Retention(int amount, boolean isInDays) {
    /**
     * Returns how many full backups pgBackRest must keep so that the intact ones alone satisfy the policy. pgBackRest
     * counts damaged backups like any other.
     *
     * @param backups the backups, oldest first
     */
    int fullBackupsToKeep(List<StoredBackup> backups, Instant now) {
        List<StoredBackup> full = backups.stream().filter(StoredBackup::isFull).toList();
        int intact = 0;
        for (int i = full.size() - 1; i >= 0; i--) {
            StoredBackup backup = full.get(i);
            if (!backup.isDamaged()) {
                intact++;
                if (isInDays ? backup.end().isBefore(now.minus(Duration.ofDays(amount))) : intact >= amount) {
                    return full.size() - i;
                }
            }
        }
        return Math.max(1, full.size());
    }
}
