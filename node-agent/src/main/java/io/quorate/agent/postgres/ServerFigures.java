package io.quorate.agent.postgres;

import io.quorate.common.LegacyText;
import java.util.List;
import java.util.Optional;

/** What people watch of a server, and nothing is decided by. */
public record ServerFigures(List<Slot> slots, Archiver archiver, Configuration configuration) {
    public ServerFigures {
        slots = List.copyOf(slots);
    }

    /**
     * @param version of the settings that are the same on all nodes, the one that is in force; 0 for none
     * @param refusal why the server goes on with earlier ones than the cluster has recorded; empty when it does not
     * @param pending what takes effect at the next start
     */
    public record Configuration(long version, Optional<String> refusal, List<PendingRestart> pending) {
        public Configuration {
            pending = List.copyOf(pending);
        }
    }

    /**
     * A parameter whose value in the files is not the one that the server runs with.
     *
     * @param isPrimaryFirst a standby must not have less than its primary: the primary takes this in place, the standbys after it
     */
    public record PendingRestart(String parameter, String running, String configured, boolean isPrimaryFirst) {
        public PendingRestart afterPrimary() {
            return new PendingRestart(parameter, running, configured, true);
        }

        @Override
        public String toString() {
            return LegacyText.pendingRestart(parameter, running, configured)
                    + (isPrimaryFirst ? ", the primary's first and in place" : "");
        }
    }

    /**
     * Of anybody's.
     *
     * @param retainedBytes WAL that is kept for it; empty when it needs none
     * @param isLost WAL that it needs is gone
     */
    public record Slot(String name, boolean isActive, Optional<Long> retainedBytes, boolean isLost) {}

    /**
     * @param isEnabled it has to archive what this server writes or receives
     * @param ready segments that wait for it
     * @param isFailing its last attempt failed, that with {@code lastFailed}
     */
    public record Archiver(boolean isEnabled, long ready, boolean isFailing, String lastFailed) {}
}
