package io.quorate.agent.postgres.config;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Lists the parameters that Quorate manages. A value for one of them in another file is overridden, or removed if it
 * would take precedence.
 */
public final class OwnedSettings {
    private static final String OWN_PREFIX = "quorate.";

    /** The parameter names, grouped by the reason why Quorate manages them. */
    private static final Map<String, Set<String>> NAMES = Map.of(
            "the paths and addresses of a server come from its agent configuration file",
            Set.of("config_file", "data_directory", "hba_file", "ident_file", "port"),
            "the agent adds its own address and socket to the cluster-wide value; use 'clusterctl settings set'",
            ListenerSettings.NAMES,
            "acknowledged writes might not survive a crash; to speed up a bulk load, set synchronous_commit=off in its"
                    + " sessions",
            Set.of("data_sync_retry", "fsync", "full_page_writes"),
            "the agent decides between a restart and a failover after a crash; see primary_crash.action",
            Set.of("restart_after_crash"),
            "pg_rewind needs it to rejoin a former primary",
            Set.of("wal_log_hints"),
            "the agents choose the synchronous standbys; set synchronous_commit=local in a session whose commits need not wait",
            Set.of("synchronous_standby_names"),
            "the agents control replication and recovery; use 'clusterctl switchover' to move the primary",
            Set.of(
                    "hot_standby",
                    "primary_conninfo",
                    "primary_slot_name",
                    "promote_trigger_file",
                    "recovery_target",
                    "recovery_target_lsn",
                    "recovery_target_name",
                    "recovery_target_time",
                    "recovery_target_timeline",
                    "recovery_target_xid"),
            "the agent fetches archived WAL for a standby itself; to use this command, run 'clusterctl settings set standby.restore_command=COMMAND'",
            Set.of("restore_command"),
            "the agents set it for the slots that have failover = true; see 'clusterctl slot list'",
            Set.of("sync_replication_slots", "synchronized_standby_slots"));

    private OwnedSettings() {}

    /**
     * Returns true if Quorate manages the parameter.
     *
     * @param name the parameter name, which is case-insensitive as in PostgreSQL
     */
    public static boolean includes(String name) {
        return reason(name).isPresent();
    }

    /** Returns the names of the managed parameters, except those with the prefix {@code quorate.}. */
    static Set<String> names() {
        return NAMES.values().stream().flatMap(Set::stream).collect(Collectors.toUnmodifiableSet());
    }

    /** Returns a clause that explains why Quorate manages the parameter, or empty if it does not. */
    static Optional<String> reason(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        if (lower.startsWith(OWN_PREFIX)) {
            return Optional.of("the agents use this parameter to report the server's state");
        }
        return NAMES.entrySet().stream()
                .filter(each -> each.getValue().contains(lower))
                .map(Map.Entry::getKey)
                .findFirst();
    }
}
