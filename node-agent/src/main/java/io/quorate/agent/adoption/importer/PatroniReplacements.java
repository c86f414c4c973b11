package io.quorate.agent.adoption.importer;

/** Patroni's settings that have no counterpart, by their names in its file and in its store. */
final class PatroniReplacements {
    static final Replacements ALL = new Replacements("""
            namespace = the cluster's name is enough
            etcd, etcd3, consul, zookeeper, exhibitor, kubernetes, raft = the agents agree among themselves, and need no store beside them
            citus = Citus is not looked after
            standby_cluster = no cluster follows another one: promote this one before you move it
            log = the agent's log goes to stderr, which the service manager keeps. QUORATE_AGENT_LOG_LEVEL=DEBUG has it say more
            watchdog = the guard ends PostgreSQL when the agent hangs or dies. It needs no device
            ctl = clusterctl gets in by a file for each person: 'quorate-agent access NAME'
            restapi.authentication, restapi.allowlist, restapi.allowlist_include_members = nothing can be changed over HTTP. People use clusterctl
            restapi.certfile, restapi.keyfile, restapi.keyfile_password, restapi.cafile, restapi.ciphers, restapi.verify_client = health checks are answered without TLS
            restapi = nothing is to be set for it
            ttl, loop_wait, retry_timeout, primary_race_backoff = lease.duration (6s) in the agent's file: so long after the loss of its host a primary is replaced. Agents speak to each other every second, so it can be shorter than a ttl
            primary_start_timeout, master_start_timeout = primary_crash.action: restart and primary_crash.restart_timeout in the agent configuration file. For a value of 0, use primary_crash.action: failover
            primary_stop_timeout, master_stop_timeout, postgresql.pg_ctl_timeout = each step has its own limit, and nothing is to be set for it
            synchronous_mode, synchronous_mode_strict, synchronous_node_count = durability and acknowledgements in the agents' files, which hold from the founding on
            maximum_lag_on_failover = max_lag_on_failover in the agents' files, which holds from the founding on
            maximum_lag_on_syncnode = a standby that lags is not waited for as long as there is another one
            failsafe_mode = a primary goes on as long as a majority of the agents reach each other
            max_timelines_history, check_timeline = 'clusterctl history' has the last 1000 promotions
            member_slots_ttl, postgresql.use_slots = the nodes keep WAL for each other, up to max_slot_wal_keep_size
            ignore_slots = slots that somebody made by hand are left alone
            pause = 'clusterctl pause', once the cluster runs
            bootstrap.initdb, bootstrap.method = existing data are adopted. New ones have checksums, UTF8 and the locale C.UTF-8
            bootstrap = was done when the cluster began, and is in the data: roles, databases, rights
            postgresql.authentication.superuser = the agent needs no password: it has a socket of its own
            postgresql.authentication.replication, postgresql.authentication.rewind, postgresql.pgpass = the nodes have a role and a password of their own. The old role stays in the data
            postgresql.use_pg_rewind, postgresql.rewind, postgresql.remove_data_directory_* = a node that comes back is rewound or cloned by itself, and what it had is kept
            postgresql.create_replica_method*, postgresql.basebackup = new standbys are cloned from the primary by pg_basebackup
            postgresql.callbacks = hooks.on_role_change in the agent's file names one program, which gets other arguments: ROLE BEFORE CLUSTER NODE EPOCH
            postgresql.pre_promote, postgresql.before_stop = no script is waited for. hooks.on_role_change in the agent's file is called after a change
            postgresql.config_dir, postgresql.custom_conf = the adoption makes postgresql.user.conf and pg_hba.user.conf of them
            postgresql.parameters_*, postgresql.pg_hba*, postgresql.pg_ident*, postgresql.pg_hosts* = all nodes have the same, whatever their part
            postgresql.proxy_address = clients find the primary by 'clusterctl uri', or by health checks
            postgresql.bin_name = PostgreSQL's programs have their usual names
            postgresql.use_unix_socket, postgresql.use_unix_socket_repl, postgresql.krbsrvname = nothing is to be set for it
            tags.clonefrom, tags.replicatefrom, tags.nostream = all standbys stream from the primary, and are cloned from it
            tags = nodes have no tags: name the nodes that a load balancer is to ask""");

    private PatroniReplacements() {}
}
