package io.quorate.agent.feature.adoption.importer;

/**
 * Lists the Patroni settings that have no direct equivalent, by their names in its file and its DCS, and explains what
 * replaces each.
 */
final class PatroniReplacements {
    static final Replacements ALL = new Replacements("""
            namespace = not needed: the cluster name is sufficient
            etcd, etcd3, consul, zookeeper, exhibitor, kubernetes, raft = not needed: the agents form their own Raft group and use no external DCS
            citus = Citus is not supported
            standby_cluster = to keep following these hosts, give them to this command with --source
            log = the agent logs to stderr, which the service manager collects. Set QUORATE_AGENT_LOG_LEVEL=DEBUG for more detail
            watchdog = not needed: the guard kills PostgreSQL if the agent hangs or dies, without a watchdog device
            ctl = clusterctl authenticates with a client certificate file for each user: run 'quorate-agent access NAME'
            restapi.authentication, restapi.allowlist, restapi.allowlist_include_members = not needed: the HTTP interface is read-only, and operators use clusterctl
            restapi.keyfile_password = an encrypted key is not supported: decrypt it with 'openssl pkey', and set http.key_file to the result
            restapi.cafile, restapi.verify_client = the HTTP port does not check client certificates. It is read-only, but shows node names, addresses and WAL positions: restrict it with a firewall
            restapi = no equivalent setting is needed
            ttl, loop_wait, retry_timeout, primary_race_backoff = use lease.duration (default: 6s) in the agent configuration file. A primary is replaced this long after its host fails. Agents contact each other every second, so it can be shorter than a ttl
            primary_start_timeout, master_start_timeout = use primary_crash.action: restart and primary_crash.restart_timeout in the agent configuration file. For a value of 0, use primary_crash.action: failover
            primary_stop_timeout, master_stop_timeout, postgresql.pg_ctl_timeout = not needed: each step has a built-in time limit
            synchronous_mode, synchronous_mode_strict, synchronous_node_count = use durability and acknowledgements in the agent configuration files. After the cluster is created, use 'clusterctl policy set'
            maximum_lag_on_failover = use max_lag_on_failover in the agent configuration files. After the cluster is created, use 'clusterctl policy set'
            maximum_lag_on_syncnode = not needed: commits do not wait for a lagging standby while another one is available
            failsafe_mode = not needed: the primary keeps running as long as a majority of the agents can reach each other
            max_timelines_history, check_timeline = not needed: 'clusterctl history' shows the last 1000 promotions
            member_slots_ttl, postgresql.use_slots = not needed: the nodes retain WAL for each other, up to max_slot_wal_keep_size
            ignore_slots = not needed: manually created replication slots are left unchanged
            pause = run 'clusterctl pause' once the cluster is running
            bootstrap.initdb, bootstrap.method = existing data is adopted. A new data directory uses checksums and postgres.locale, postgres.encoding, postgres.wal_segment_size and postgres.wal_directory
            bootstrap = not needed: this ran when the cluster was created, and its roles, databases and privileges are in the data
            postgresql.authentication.superuser = not needed: the agent connects through its own socket, without a password
            postgresql.authentication.replication, postgresql.authentication.rewind, postgresql.pgpass = not needed: Quorate uses its own replication role and password. The old role remains in the database
            postgresql.use_pg_rewind, postgresql.rewind, postgresql.remove_data_directory_* = not needed: a returning node is rewound or cloned automatically, and its previous data is retained
            postgresql.create_replica_method*, postgresql.basebackup = new standbys are built from a pgBackRest backup after 'clusterctl backup setup', and otherwise with pg_basebackup. postgres.clone_max_rate limits the rate
            postgresql.callbacks = use hooks.on_role_change in the agent configuration file. It names one program, which receives different arguments: ROLE BEFORE CLUSTER NODE EPOCH
            postgresql.pre_promote, postgresql.before_stop = Quorate never waits for a script. hooks.on_role_change in the agent configuration file runs after a role change
            postgresql.config_dir, postgresql.custom_conf = the adoption converts these files to postgresql.user.conf and pg_hba.user.conf
            postgresql.parameters_*, postgresql.pg_hba*, postgresql.pg_ident*, postgresql.pg_hosts* = all nodes use the same settings, regardless of their role
            postgresql.proxy_address = clients find the primary with 'clusterctl uri' or through health checks
            postgresql.bin_name = the PostgreSQL programs must have their standard names
            postgresql.use_unix_socket, postgresql.use_unix_socket_repl, postgresql.krbsrvname = no equivalent setting is needed
            tags.clonefrom, tags.nostream = all standbys stream. A clone prefers a backup or a standby, and 'clusterctl reinit NODE --from SOURCE' chooses the source
            tags = nodes have no custom tags: list in the load balancer only the nodes that it should check""");

    private PatroniReplacements() {}
}
