package io.quorate.agent.adoption.importer;

/** Settings of repmgr's that have no counterpart. */
final class RepmgrReplacements {
    static final Replacements ALL = new Replacements("""
            node_id, cluster, node = the node's name is enough
            replication_user, use_primary_conninfo_password, passfile = the nodes have a role and a password of their own. The old role stays in the data
            replication_type = all standbys stream
            config_directory = the adoption makes postgresql.user.conf and pg_hba.user.conf of what is there
            location = no node knows its place. A majority decides, so spread the nodes over three places
            use_replication_slots = the nodes keep WAL for each other, up to max_slot_wal_keep_size
            failover = a failover is always automatic. 'clusterctl pause' turns it off for a while
            promote_command, follow_command, service_*, pg_ctl_options, repmgrd_*, repmgr_bindir = the agent starts, stops and promotes PostgreSQL itself, without commands of yours
            failover_validation_command, child_nodes_*, event_notification* = no script is waited for. hooks.on_role_change in the agent's file is called after a change, and 'clusterctl events --follow' tells each decision
            restore_command = standbys get all WAL from the primary, and are cloned anew where it lacks some
            archive_cleanup_command = 'clusterctl settings set archive_cleanup_command=...', once the cluster runs
            recovery_min_apply_delay = set it in the postgresql.user.conf of the one node that is to replay late. It is never chosen as primary
            pg_basebackup_options, rsync_options, ssh_options, tablespace_mapping, barman_*, pg_backupapi_* = standbys are cloned from the primary by pg_basebackup, with tablespaces in the same places
            witness_sync_interval = a witness has no PostgreSQL here, and nothing to copy
            log_* = the agent's log goes to stderr, which the service manager keeps. QUORATE_AGENT_LOG_LEVEL=DEBUG has it say more
            archive_ready_*, replication_lag_* = 'clusterctl check --warning archive=16 --critical lag=1GB'
            monitoring_history = 'clusterctl check' and /metrics tell how far a standby is behind
            reconnect_*, monitor_interval_secs, degraded_monitoring_timeout, async_query_timeout, connection_check_*, primary_visibility_consensus, always_promote, standby_disconnect_on_failover, sibling_nodes_disconnect_timeout, election_rerun_interval, primary_notification_timeout, failover_delay, promote_delay = lease.duration (6s) in the agent's file: so long after the loss of its host a primary is replaced
            promote_check_*, primary_follow_timeout, standby_follow_*, shutdown_check_timeout, standby_reconnect_timeout, wal_receive_check_timeout, node_rejoin_timeout = each step has its own limit, and nothing is to be set for it
            include* = what other files say is not read: put it into this one, or a copy, and run the command again""");

    private RepmgrReplacements() {}
}
