package io.quorate.agent.core.server;

import io.quorate.common.LegacyText;
import io.quorate.common.SecretMask;
import java.util.List;
import java.util.Optional;

/**
 * Monitoring data of a server. No decision depends on it.
 *
 * @param slotWalLimitBytes the value of {@code max_slot_wal_keep_size}; empty if there is no limit
 */
public record ServerStatistics(
        List<Slot> slots, Optional<Long> slotWalLimitBytes, Archiver archiver, Configuration configuration) {
    public ServerStatistics {
        slots = List.copyOf(slots);
    }

    /**
     * The state of the server's configuration.
     *
     * @param version the version of the cluster-wide parameters that is in effect, or 0 for none
     * @param refusal why the server still uses an earlier version than the cluster has recorded; empty if it does not
     * @param pending the parameters that take effect at the next start
     */
    public record Configuration(long version, Optional<String> refusal, List<PendingRestart> pending) {
        public Configuration {
            pending = List.copyOf(pending);
        }
    }

    /**
     * A parameter whose configured value differs from the one that the running server uses.
     *
     * @param isPrimaryFirst whether the primary must be restarted in place before the standbys, because a standby must
     *     not have a lower value than its primary
     */
    public record PendingRestart(String parameter, String running, String configured, boolean isPrimaryFirst) {
        /** Returns this entry for output. Compare the values first, because different secrets look the same afterwards. */
        public PendingRestart masked() {
            return new PendingRestart(
                    parameter,
                    SecretMask.value(parameter, running),
                    SecretMask.value(parameter, configured),
                    isPrimaryFirst);
        }

        public PendingRestart afterPrimary() {
            return new PendingRestart(parameter, running, configured, true);
        }

        @Override
        public String toString() {
            return LegacyText.pendingRestart(parameter, running, configured)
                    + (isPrimaryFirst ? ", which must be done on the primary first and in place" : "");
        }
    }

    /**
     * A replication slot, whether or not Quorate created it.
     *
     * @param retainedBytes the size of the WAL that the slot retains; empty if it needs none
     * @param isLost whether WAL that the slot needs has been removed
     */
    public record Slot(String name, boolean isActive, Optional<Long> retainedBytes, boolean isLost) {}

    /**
     * The state of the WAL archiver.
     *
     * @param isEnabled whether it must archive the WAL that this server writes or receives
     * @param ready the number of segments that are waiting to be archived
     * @param isFailing whether its last attempt failed, which was for the file {@code lastFailed}
     */
    public record Archiver(boolean isEnabled, long ready, boolean isFailing, String lastFailed) {}
}
