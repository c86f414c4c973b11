package io.quorate.agent.feature.adoption.importer;

/** Lists the repmgr settings that have no direct equivalent, and explains what replaces each. */
final class RepmgrReplacements {
    static final Replacements ALL = new Replacements("""
            node_id, cluster, node = not needed: the node name is sufficient
            replication_user, use_primary_conninfo_password, passfile = not needed: Quorate uses its own replication role and password. The old role remains in the database
            replication_type = not needed: all standbys use streaming replication
            config_directory = the adoption converts the files in this directory to postgresql.user.conf and pg_hba.user.conf
            location = nodes have no location. Decisions need a majority, so spread the nodes over three sites
            use_replication_slots = not needed: the nodes retain WAL for each other, up to max_slot_wal_keep_size
            failover = failover is always automatic. Run 'clusterctl pause' to disable it temporarily
            promote_command, follow_command, service_*, pg_ctl_options, repmgrd_*, repmgr_bindir = not needed: the agent starts, stops and promotes PostgreSQL itself, without custom commands
            failover_validation_command, child_nodes_*, event_notification* = Quorate never waits for a script. hooks.on_role_change in the agent configuration file runs after a role change, and 'clusterctl events --follow' shows each decision
            restore_command = standbys read the backup repository; for another archive, run 'clusterctl settings set standby.restore_command=COMMAND'
            archive_cleanup_command = run 'clusterctl settings set archive_cleanup_command=...' once the cluster is running
            recovery_min_apply_delay = set it in the postgresql.user.conf of the node that should be a delayed standby. That node is never elected as the primary
            pg_basebackup_options, rsync_options, ssh_options, tablespace_mapping, barman_*, pg_backupapi_* = standbys are built from a pgBackRest backup or with pg_basebackup, with tablespaces at the same paths
            witness_sync_interval = not needed: a Quorate witness runs no PostgreSQL server and has nothing to copy
            log_* = the agent logs to stderr, which the service manager collects. Set QUORATE_AGENT_LOG_LEVEL=DEBUG for more detail
            archive_ready_*, replication_lag_* = use 'clusterctl check --warning archive=16 --critical lag=1GB'
            monitoring_history = 'clusterctl check' and /metrics report the replication lag of each standby
            reconnect_*, monitor_interval_secs, degraded_monitoring_timeout, async_query_timeout, connection_check_*, primary_visibility_consensus, always_promote, standby_disconnect_on_failover, sibling_nodes_disconnect_timeout, election_rerun_interval, primary_notification_timeout, failover_delay, promote_delay = use lease.duration (default: 6s) in the agent configuration file. A primary is replaced this long after its host fails
            promote_check_*, primary_follow_timeout, standby_follow_*, shutdown_check_timeout, standby_reconnect_timeout, wal_receive_check_timeout, node_rejoin_timeout = not needed: each step has a built-in time limit
            include* = included files are not read: copy their content into this file or a copy of it, and run the command again""");

    private RepmgrReplacements() {}
}
