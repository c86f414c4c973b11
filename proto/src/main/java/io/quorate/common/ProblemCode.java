package io.quorate.common;

import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Identifies a problem or a note independently of its wording. The names in lower case appear in JSON output, metrics
 * and status messages between agents, so a constant must never be renamed.
 *
 * <p>Summaries and hints must not contain paths or parameter values, because the web page shows them without a login.
 */
public enum ProblemCode {
    // The cluster as a whole
    NOT_INITIALIZED(
            ProblemSeverity.NO_PRIMARY,
            "the cluster has not been initialized",
            Hint.of("join every configured node and start its agent; the cluster is created when all of them run")),
    NO_QUORUM(
            ProblemSeverity.NO_PRIMARY,
            "a majority of the voters is unreachable",
            Hint.of(
                    "start the agents that are down, or repair the network between them; no node can accept writes"
                            + " until then",
                    Hint.SHOW_AGENT_STATUS)),
    RAFT_LOG_SLOW(
            ProblemSeverity.NO_SUCCESSOR,
            "a majority of the voters responds, but the Raft log is slow",
            Hint.of(
                    "check the disks of the Raft log and the network between the Raft ports; the primary accepts writes while its lease is renewed")),
    STATUS_UNCONFIRMED(
            ProblemSeverity.NO_PRIMARY,
            "no majority confirmed this status",
            Hint.of("try again in a few seconds, with the endpoints of all nodes")),
    NO_PRIMARY(
            ProblemSeverity.NO_PRIMARY,
            "the cluster has no primary",
            Hint.of("a failover takes a few seconds; if this persists, see the other problems and the agent logs")),
    PRIMARY_UNKNOWN(
            ProblemSeverity.NO_PRIMARY,
            "this node cannot determine the primary",
            Hint.of("query the other nodes: a majority of them may have continued without NODE")),
    LEASE_HOLDER_UNREACHABLE(
            ProblemSeverity.NO_PRIMARY,
            "the lease holder is unreachable",
            Hint.toWait("wait: the lease expires unless it is renewed, and then another node is promoted")),
    PROMOTION_PENDING(
            ProblemSeverity.NO_PRIMARY,
            "the lease holder is not running as primary",
            Hint.toWait("wait for the promotion; if this persists, see the agent log on NODE", Hint.SHOW_AGENT_LOG)),
    NO_LEASE_HOLDER(
            ProblemSeverity.NO_PRIMARY,
            "no node holds the lease",
            Hint.of("an election takes a few seconds; if no node is promoted, follow the hints for the nodes")),
    SOURCE_IS_PRIMARY(
            ProblemSeverity.WRITES_MISSING,
            "a host of the former source is a primary too",
            Hint.of(
                    "keep the applications away from that host, and stop it or run 'clusterctl standby-cluster demote' on its cluster; if the two are meant to be independent, run 'clusterctl standby-cluster forget'",
                    "clusterctl standby-cluster demote",
                    "clusterctl standby-cluster forget")),
    SOURCE_ROLE_UNKNOWN(
            ProblemSeverity.ADVICE,
            "a host of the former source answers with an error, and may be a primary too",
            Hint.of(
                    "run SELECT pg_is_in_recovery() on that host, and stop it if it is a primary. Then correct the error, or run 'clusterctl standby-cluster forget' if the host is retired",
                    "clusterctl standby-cluster forget")),
    SOURCE_CLEARTEXT_PASSWORD(
            ProblemSeverity.ADVICE,
            "a source host that has not been verified can ask for the password in clear text",
            Hint.of(
                    "use scram-sha-256 for quorate_replication on the source. On a standby cluster, repeat 'clusterctl standby-cluster demote' with sslmode=require, sslmode=verify-full or allow_cleartext=true in --source; after a promotion, run 'clusterctl standby-cluster forget'",
                    "clusterctl standby-cluster demote",
                    "clusterctl standby-cluster forget")),
    SOURCE_RULES_MISSING(
            ProblemSeverity.NODE,
            "the node rejects clients, because it lacks the source's pg_hba.conf rules",
            Hint.of(
                    "remove the cause, or write the node's pg_hba.user.conf, or use 'clusterctl settings edit' to add rules that end with 'host all all all reject' and 'host replication all all reject'",
                    "clusterctl settings edit")),
    ACCESS_WIDER_THAN_SOURCE(
            ProblemSeverity.ADVICE,
            "the node's pg_hba.conf rules may be weaker than the source's",
            Hint.of(
                    "correct the cluster-wide rules, or move the node's pg_hba.user.conf away, so that the agent copies the source's rules; if the difference is intended, run 'clusterctl settings set standby.allow_wider_access=on'",
                    "clusterctl settings set standby.allow_wider_access=on")),
    SOURCE_DIFFERS(
            ProblemSeverity.NOTE,
            "rules or parameters differ from the source's",
            Hint.of("'quorate-agent adopt-check --source' writes the source's configuration to a file to apply")),
    SOURCE_UNAVAILABLE(
            ProblemSeverity.NO_PRIMARY,
            "the standby cluster finds no primary among its source hosts",
            Hint.of(
                    "check the source, the connection and the login of quorate_replication; only if the source is stopped or lost, take over with 'clusterctl standby-cluster promote'",
                    "clusterctl standby-cluster promote")),
    DEMOTING(
            ProblemSeverity.NO_PRIMARY,
            "the cluster is being demoted to a standby cluster",
            Hint.of(
                    "the demotion ends when a primary has shut down cleanly; to cancel it, run 'clusterctl standby-cluster promote'",
                    "clusterctl standby-cluster promote")),
    CLUSTER_STOPPED(
            ProblemSeverity.NO_PRIMARY,
            "an operator has stopped the cluster",
            Hint.of("run 'clusterctl start'", "clusterctl start")),
    DETACHING(
            ProblemSeverity.NO_PRIMARY,
            "the data is being detached from Quorate",
            Hint.toWait(
                    "wait until PostgreSQL on NODE has stopped, or resume the cluster with 'clusterctl detach"
                            + " --cancel'",
                    "clusterctl detach --cancel")),
    DETACHED(
            ProblemSeverity.NO_PRIMARY,
            "the data has been detached from Quorate",
            Hint.of(
                    "run 'quorate-agent stop' on NODE, which waits until the data directory is free, then start"
                            + " PostgreSQL there without Quorate",
                    "quorate-agent stop")),
    SYSTEM_IDENTIFIERS_DIFFER(
            ProblemSeverity.NO_PRIMARY,
            "the nodes have data of different database systems",
            Hint.of("keep the data directory that the cluster should use, and move the others aside")),
    WRITES_BLOCKED(
            ProblemSeverity.WRITES_WAIT,
            "the primary does not accept writes",
            Hint.of(
                    "a new primary needs its standbys to confirm its WAL: start or repair any standby that has a problem")),
    POOL_CANNOT_REACH_PRIMARY(
            ProblemSeverity.WRITES_WAIT,
            "a connection pool cannot reach the primary",
            Hint.of(
                    "on the pool's host, check the network path to the primary and the logs of the services quorate-pgbouncer and pgbouncer; a pool causes no failover, so switch over if its host can reach only a standby; if this cluster has taken over from another site, run 'clusterctl pgbouncer use CLUSTER' there",
                    "clusterctl pgbouncer use CLUSTER")),
    SWITCHOVER_PENDING(
            ProblemSeverity.WRITES_WAIT,
            "a switchover or failover is taking unusually long",
            Hint.toWait("wait: the coordinator cancels it when it makes no progress; the agent log on NODE shows what"
                    + " it waits for")),
    PAUSED(
            ProblemSeverity.NO_SUCCESSOR,
            "automatic failover is paused",
            Hint.forPause("clusterctl resume", "clusterctl resume")),
    RESUMING(
            ProblemSeverity.NO_SUCCESSOR,
            "automatic failover is being resumed",
            Hint.of("start the agent of the lease holder or, if its host is off, declare that node down")),
    NO_FAILOVER_CANDIDATE(
            ProblemSeverity.NO_SUCCESSOR,
            "no standby could be promoted",
            Hint.of(
                    "run 'clusterctl explain loss NODE' to see why; check the standbys and the network from the primary, or add a standby",
                    "clusterctl explain loss NODE")),
    NO_REMOTE_STANDBY(
            ProblemSeverity.NODE,
            "commits do not reach a standby in another site",
            Hint.of("start or repair the standbys in the other sites, and check the network between the sites")),
    POOL_CONTROLLER_MISSING(
            ProblemSeverity.ADVICE,
            "a pool certificate has no connected controller, so its pool would not follow a change of the primary",
            Hint.of(
                    "on the pool's host, run 'systemctl start quorate-pgbouncer', and check that service's log; if the pool was removed, run 'clusterctl access revoke NAME'",
                    "clusterctl access revoke NAME")),
    SITE_MISSING(
            ProblemSeverity.ADVICE,
            "only some of the voters have a site",
            Hint.of(
                    "set the node's site with the option --site; see 'clusterctl member set --help'",
                    "clusterctl member set --help")),
    NOT_CASCADING(ProblemSeverity.NOTE, "the standby streams from the primary instead of its upstream", Hint.NONE),
    EVEN_VOTER_COUNT(
            ProblemSeverity.ADVICE, "the number of voters is even", Hint.of("add a witness, or remove a node")),
    POLICY_PENDING(
            ProblemSeverity.ADVICE,
            "a change of the policy is not active yet",
            Hint.of(
                    "'clusterctl policy show' names what delays the change, and setting the previous values withdraws it; until the primary activates the change, failover follows the previous policy and is never eager",
                    "clusterctl policy show")),
    SCHEDULED_OPERATION_FAILED(
            ProblemSeverity.ADVICE,
            "a scheduled switchover or restart failed",
            Hint.of(
                    "read the reason in 'clusterctl schedule list', then cancel the operation to dismiss this warning",
                    "clusterctl schedule list")),
    AGENT_OUTDATED(
            ProblemSeverity.ADVICE,
            "an agent does not support the newest Raft log format",
            Hint.of("upgrade that agent; until then the other agents can still be downgraded")),

    // Availability and role of a node
    NODE_UNREACHABLE(
            ProblemSeverity.NODE,
            "the node does not report",
            Hint.of(
                    "check the host and the network, and start the agent; the node rejoins automatically",
                    Hint.SHOW_AGENT_STATUS)),
    ENDPOINT_UNREACHABLE(
            ProblemSeverity.NODE,
            "an endpoint did not answer the client",
            Hint.of("check the address, and the network between this host and that node")),
    PEER_CONNECTION_FAILED(ProblemSeverity.NODE, "the agent cannot connect to another agent", Hints.AGENT_LOG),
    AGENT_TLS_SETUP_FAILED(ProblemSeverity.NODE, "the agent could not set up TLS", Hints.AGENT_LOG),
    HTTP_PORT_UNAVAILABLE(
            ProblemSeverity.NODE,
            "could not open a port for load balancers",
            Hint.of("stop the program that uses the port, or configure another address; the agent keeps trying")),
    HTTP_CERTIFICATE_INVALID(
            ProblemSeverity.NODE,
            "the HTTPS certificate or its key is unusable",
            Hint.of("replace the files; the agent reads them again within seconds")),
    RAFT_LOG_BEHIND(ProblemSeverity.NODE, "the agent has not caught up with the Raft log", Hints.AGENT_LOG),
    MAINTENANCE(
            ProblemSeverity.NODE,
            "the node is in maintenance",
            Hint.of(
                    "when you are done, run 'clusterctl member set NODE --maintenance off'",
                    "clusterctl member set NODE --maintenance off")),
    MAINTENANCE_PENDING(
            ProblemSeverity.NODE,
            "the node is entering maintenance",
            Hint.of(
                    "do not touch its PostgreSQL yet; if the primary has no other standby to rely on, repair one, or"
                            + " cancel with 'clusterctl member set NODE --maintenance off'",
                    "clusterctl member set NODE --maintenance off")),
    NODE_STOPPING(ProblemSeverity.NODE, "the node is being stopped", Hints.AGENT_LOG),
    NODE_FENCED(ProblemSeverity.NODE, "PostgreSQL is fenced and does not stream", Hints.AGENT_LOG),
    PRIMARY_WITHOUT_LEASE(
            ProblemSeverity.NODE,
            "PostgreSQL runs as a primary without the lease",
            Hint.of("the node is fenced when its lease deadline passes; if that does not happen, stop PostgreSQL"
                    + " on it")),
    GUARD_DOWN(
            ProblemSeverity.WRITES_WAIT,
            "the guard of the lease holder is not running",
            Hint.of(
                    "the node cannot renew the lease or be promoted without a guard; the agent log shows why the"
                            + " guard exited",
                    Hint.SHOW_AGENT_LOG)),
    GUARD_NOT_READY(ProblemSeverity.NODE, "the guard is untested or too slow for the lease duration", Hints.AGENT_LOG),
    LEASE_RETURNED(ProblemSeverity.NODE, "the node has just returned the lease", Hints.AGENT_LOG),
    NOT_ELECTABLE(ProblemSeverity.NODE, "the node cannot be promoted", Hints.AGENT_LOG),
    ADOPTION_BLOCKED(
            ProblemSeverity.NODE,
            "the existing data directory cannot be adopted",
            Hint.of(
                    "run 'quorate-agent adopt-check' on NODE, and correct what it refuses; leave a running server running",
                    "quorate-agent adopt-check")),
    ADOPTION_WAITING(
            ProblemSeverity.NODE,
            "the server to adopt is still running",
            Hint.of(
                    "leave it running until 'clusterctl wait --for ready-to-adopt' succeeds; then disable its service and stop it",
                    "clusterctl wait --for ready-to-adopt")),

    // The server and its data directory
    POSTGRES_STOPPED(ProblemSeverity.NODE, "PostgreSQL is stopped", Hints.AGENT_LOG),
    POSTGRES_UNRESPONSIVE(ProblemSeverity.NODE, "PostgreSQL does not respond", Hints.AGENT_LOG),
    POSTGRES_QUERY_FAILED(ProblemSeverity.NODE, "the agent could not query PostgreSQL", Hints.AGENT_LOG),
    DISK_WRITES_HANG(ProblemSeverity.NODE, "PostgreSQL cannot complete writes to its disk", Hints.AGENT_LOG),
    AGENT_LOGIN_REFUSED(ProblemSeverity.NODE, "PostgreSQL refuses connections of the agent", Hints.AGENT_LOG),
    START_FAILED(ProblemSeverity.NODE, "could not start PostgreSQL", Hints.RETRIED),
    PROMOTION_FAILED(ProblemSeverity.NODE, "could not promote PostgreSQL", Hints.RETRIED),
    OPERATION_FAILED(ProblemSeverity.NODE, "an operation of the agent failed", Hints.RETRIED),
    SERVER_LOG_UNREADABLE(ProblemSeverity.NODE, "could not read the server log", Hints.RETRIED),
    SERVER_LOG_UNWRITABLE(
            ProblemSeverity.NODE,
            "the server log cannot be written or rotated",
            Hint.of("correct the path or its permissions, or free disk space; PostgreSQL keeps running")),
    SERVER_LOG_REDIRECTED(ProblemSeverity.NODE, "the server log is redirected until the next restart", Hints.AGENT_LOG),
    DATA_REPLACED(
            ProblemSeverity.NODE,
            "the node has data that the cluster has replaced",
            Hint.of(
                    "the agent rebuilds the node when there is a primary; if it cannot, its log gives the reason",
                    Hint.SHOW_AGENT_LOG)),
    DATA_FOREIGN(
            ProblemSeverity.NODE,
            "the node has data of another database system",
            Hint.of("move the data directory aside, so that the node is rebuilt")),
    DATA_UNMANAGED(ProblemSeverity.NODE, "the data directory does not belong to this cluster", Hints.AGENT_LOG),
    DATA_DIRECTORY_MOVED(
            ProblemSeverity.NODE, "the data directory was moved while PostgreSQL was running", Hints.AGENT_LOG),
    VOLUME_MISSING(
            ProblemSeverity.NODE,
            "a volume that the data needs is not mounted",
            Hint.of(
                    "mount the volume on NODE, and the agent continues by itself; to give the volume up, run 'clusterctl reinit NODE'",
                    "clusterctl reinit NODE")),
    INCARNATION_UNKNOWN(
            ProblemSeverity.NODE, "could not determine the incarnation of the data directory", Hints.AGENT_LOG),
    TIMELINE_UNKNOWN(
            ProblemSeverity.NODE, "the WAL is on a timeline that this cluster did not create", Hints.AGENT_LOG),
    WAL_LOST(
            ProblemSeverity.NODE,
            "the node has lost WAL that it had flushed",
            Hint.of(
                    "check the storage of NODE; the node is rebuilt automatically once another node is the primary",
                    Hint.SHOW_AGENT_LOG)),
    REWIND_REFUSED(
            ProblemSeverity.WRITES_MISSING,
            "the node keeps commits that the primary lacks",
            Hint.of(
                    "copy the missing rows with psql on NODE, as the user postgres, and then run 'clusterctl reinit NODE';"
                            + " to discard the primary's later writes instead, run 'clusterctl failover --to NODE'",
                    "clusterctl reinit NODE",
                    "clusterctl failover --to NODE")),
    RELATION_DATA_MISSING(
            ProblemSeverity.WRITES_MISSING,
            "a rewind found table or index data that the primary has lost",
            Hint.of(
                    "NODE may have the last copy: switch over to a standby with intact files, or copy the retained files to the stopped primary, as \"Damaged table files\" in the manual describes; keep the item in 'clusterctl retained list' until then",
                    "clusterctl retained list")),
    TABLESPACE_SHARED(ProblemSeverity.NODE, "a tablespace shares a directory with retained data", Hints.AGENT_LOG),
    RETAINED_DATA_UNREADABLE(
            ProblemSeverity.NODE, "could not inspect the retained WAL and data directories", Hints.AGENT_LOG),

    // Replication
    NOT_STREAMING(
            ProblemSeverity.NODE,
            "the standby does not stream",
            Hint.of(
                    "the agent log and the server log give the reason; if the agent cannot repair the standby, run 'clusterctl reinit NODE'",
                    Hint.SHOW_AGENT_LOG,
                    "clusterctl reinit NODE")),
    WAL_NOT_ARRIVING(
            ProblemSeverity.NODE,
            "the standby is connected, but its WAL does not advance",
            Hint.of(
                    "check the disk of NODE, and the network from its upstream; if only small packets arrive, compare the MTU of both hosts")),
    PRIMARY_PORT_UNREACHABLE(
            ProblemSeverity.WRITES_WAIT,
            "the other nodes cannot reach the primary's PostgreSQL port",
            Hint.of("check the firewall and postgres.listen on NODE")),
    PORT_UNREACHABLE(
            ProblemSeverity.NODE,
            "some nodes cannot reach this node's PostgreSQL port",
            Hint.of("check postgres.listen on NODE, and the firewalls on the way to its PostgreSQL port")),
    UNFIT_SESSIONS(
            ProblemSeverity.NODE,
            "PostgreSQL on the node accepts no new session",
            Hint.of("see the server log on NODE for the error of the logins")),
    UNFIT_VOLUME(
            ProblemSeverity.NODE,
            "the node lacks a volume that its data needs",
            Hint.of("mount the volume on NODE, or rebuild the node")),
    UNFIT_DATABASE(
            ProblemSeverity.NODE,
            "a database accepts no new session on the node",
            Hint.of("see the server log on NODE, and rebuild the node if files are missing")),
    UNFIT_LIBRARY(
            ProblemSeverity.NODE,
            "the node lacks a library or another file that its data needs",
            Hint.of("install the package of the extension on NODE")),
    UNFIT_LOCALE(
            ProblemSeverity.NODE, "the node lacks a locale that its data needs", Hint.of("install the locale on NODE")),
    UNFIT_COLLATION(
            ProblemSeverity.NODE,
            "a collation on the node has another version than the one with which the data was written",
            Hint.of("use the same operating system version on all nodes, and run REINDEX after a system upgrade")),
    UNFIT_ARCHITECTURE(
            ProblemSeverity.NODE,
            "the node has another processor architecture than the primary",
            Hint.of("use the same architecture on all nodes, and run REINDEX after a change")),
    UNFIT_TIME_ZONE(
            ProblemSeverity.NODE,
            "the node lacks a time zone that a database or a role uses",
            Hint.of("install the time zone on NODE (the package tzdata or tzdata-legacy)")),
    UNFIT_EXCLUDED(
            ProblemSeverity.NODE,
            "the node would give wrong data, so it rejects clients and only an operator can promote it",
            Hint.of("repair the defect of NODE, which then serves clients again by itself")),
    WRONG_UPSTREAM(
            ProblemSeverity.NODE,
            "the standby streams from a node that is not the primary",
            Hint.toWait(
                    "wait: the agent points the standby to the primary; if this persists, see the agent log",
                    Hint.SHOW_AGENT_LOG)),
    REPLICATION_LAG(
            ProblemSeverity.NODE,
            "the standby lags too far for an automatic failover",
            Hint.of("check the disk and the network of this node, and look for long interruptions of replication")),
    NODE_DEGRADED(
            ProblemSeverity.NODE,
            "a disk or the network of the node is much slower than on the other nodes",
            Hint.of("check that resource on the host of NODE, and what else uses it")),
    REPLAY_PAUSED(
            ProblemSeverity.NODE,
            "WAL replay is paused",
            Hint.of("run SELECT pg_wal_replay_resume() on this standby", "SELECT pg_wal_replay_resume()")),
    REPLAY_DELAYED(
            ProblemSeverity.NODE,
            "recovery_min_apply_delay is set",
            Hint.of(
                    "if the delay is not intended, set it to 0 and run 'clusterctl reload NODE'",
                    "clusterctl reload NODE")),
    WAL_RECEIVER_ERROR(ProblemSeverity.NODE, "the WAL receiver reports an error", Hints.RETRIED),
    WAL_RECEIVER_IDLE(
            ProblemSeverity.NODE, "the standby has not requested the WAL that the primary has", Hints.RETRIED),
    WAL_DIVERGED(ProblemSeverity.NODE, "the standby's WAL has diverged from the primary's", Hints.RETRIED),
    WAL_REMOVED(ProblemSeverity.NODE, "the primary has removed WAL that the standby needs", Hints.RETRIED),
    ARCHIVE_CATCH_UP(
            ProblemSeverity.NODE,
            "the standby is catching up from the WAL archive",
            Hint.toWait("wait: the standby streams again when it reaches WAL that the primary has")),
    UPSTREAM_CHECK_FAILED(
            ProblemSeverity.NODE, "could not compare the standby's WAL with the primary's", Hints.RETRIED),
    CLONE_FAILED(
            ProblemSeverity.NODE,
            "could not rebuild the standby",
            Hint.of(
                    "the previous data is still in use, except in a rebuild in place; fix the error and run 'clusterctl reinit"
                            + " NODE'",
                    "clusterctl reinit NODE")),
    REWIND_FAILED(
            ProblemSeverity.NODE,
            "could not rewind the node",
            Hint.toWait(
                    "wait: the agent retries the rewind, and clones the node if it keeps failing; 'clusterctl"
                            + " reinit NODE' starts a clone now",
                    "clusterctl reinit NODE")),
    REWIND_BLOCKED(
            ProblemSeverity.NODE,
            "a rewind is waiting for access to a file",
            Hint.of(
                    "on the node that has the file, give the user that PostgreSQL runs as read and write access to it, or"
                            + " move it away if PostgreSQL does not need it; the rewind then continues automatically")),
    REJOIN_UNFINISHED(ProblemSeverity.NODE, "a clone or rewind is unfinished", Hints.AGENT_LOG),
    REPLICATION_LOGIN_REFUSED(
            ProblemSeverity.NODE, "PostgreSQL refuses replication connections of the agent", Hints.AGENT_LOG),
    REPLICATION_TLS_REFUSED(
            ProblemSeverity.NODE, "PostgreSQL refuses replication connections over TLS", Hints.AGENT_LOG),
    SLOT_NOT_READY(ProblemSeverity.NODE, "a protected replication slot or its copy is not ready", Hints.AGENT_LOG),
    SLOT_UNPROTECTED(
            ProblemSeverity.ADVICE,
            "a logical replication slot would not survive a change of the primary",
            Hint.of("protect the slot, or drop it; 'clusterctl slot list' shows its name", "clusterctl slot list")),
    SLOT_DATA_LOST(
            ProblemSeverity.NODE,
            "the consumer of a replication slot has missed changes",
            Hint.of("remove the slot, and set up its consumer again with a new copy of the data")),
    SLOTS_EXCEED_SETTINGS(
            ProblemSeverity.NODE, "logical replication slots prevent lowering a parameter", Hints.AGENT_LOG),

    // Configuration
    RESTART_PENDING(
            ProblemSeverity.NODE,
            "a change requires a restart",
            Hint.of("run 'clusterctl restart --pending' to apply it", "clusterctl restart --pending")),
    SETTINGS_NOT_APPLIED(
            ProblemSeverity.NODE, "the cluster-wide settings are not in effect on this node", Hints.AGENT_LOG),
    SETTINGS_RAISED(ProblemSeverity.NODE, "parameters were raised to match the primary", Hints.AGENT_LOG),
    SETTING_IGNORED(ProblemSeverity.NODE, "a parameter in a configuration file has no effect", Hints.AGENT_LOG),
    LISTENER_UNAVAILABLE(
            ProblemSeverity.NODE,
            "PostgreSQL was started without one of its sockets or listen addresses",
            Hint.of("remove the cause, then restart PostgreSQL on that node")),
    SETTING_REVERTED(ProblemSeverity.NODE, "the agent reverted a parameter change", Hints.AGENT_LOG),
    SESSION_SETTING_UNSAFE(ProblemSeverity.NODE, "a role or database has an unsafe parameter", Hints.AGENT_LOG),
    SUBSCRIPTION_NOT_DURABLE(
            ProblemSeverity.NODE,
            "a failover can lose rows that a subscription has received",
            Hint.of("turn on synchronous_commit for the subscription, with the statement in the message")),
    OUTPUT_PLUGIN_UNAVAILABLE(
            ProblemSeverity.NODE,
            "the output plugin of a logical slot is not installed or not allowed",
            Hint.of("install the plugin on that node, and list it in output_plugin_libraries")),
    CONFIGURATION_SUSPECT(ProblemSeverity.NODE, "a configuration file looks incomplete or malformed", Hints.AGENT_LOG),
    TLS_SETTINGS_INVALID(
            ProblemSeverity.NODE,
            "the TLS settings of PostgreSQL are invalid",
            Hint.of("correct the file or the parameter; the agent applies the change within seconds")),
    LIBRARY_MISSING(ProblemSeverity.NODE, "a preloaded library is not installed", Hints.AGENT_LOG),
    DEBIAN_SERVER_REGISTERED(
            ProblemSeverity.NODE,
            "Debian's tools can delete the node's data",
            Hint.of("do what the message says; the agent then unregisters the server")),
    ROLES_INVALID(ProblemSeverity.NODE, "the database roles that Quorate needs could not be repaired", Hints.AGENT_LOG),

    // Conditions that the health checks find
    XID_LIMIT(
            ProblemSeverity.WRITES_WAIT, "PostgreSQL refuses writes to avoid transaction ID wraparound", Hints.VACUUM),
    MULTIXACT_LIMIT(
            ProblemSeverity.WRITES_WAIT,
            "PostgreSQL refuses shared row locks to avoid multixact wraparound",
            Hints.VACUUM),
    READ_ONLY(
            ProblemSeverity.WRITES_WAIT,
            "the application's transactions are read-only",
            Hint.of("reset default_transaction_read_only where it is set, in a session that has run SET"
                    + " default_transaction_read_only = off")),
    CONNECTIONS_REFUSED(
            ProblemSeverity.WRITES_WAIT,
            "PostgreSQL refuses the application's connections",
            Hint.of(
                    "correct the cause as a superuser; if the application uses another role or database, set postgres.application_role and postgres.application_database in the agent configuration files")),
    SHARED_MEMORY_LOST(
            ProblemSeverity.WRITES_WAIT,
            "every login fails, because PostgreSQL's shared memory was removed",
            Hint.of(
                    "set RemoveIPC=no in /etc/systemd/logind.conf; if the agent does not restart PostgreSQL, run"
                            + " 'clusterctl restart NODE', on the primary with --in-place",
                    "clusterctl restart NODE")),
    CATALOG_UNREADABLE(
            ProblemSeverity.WRITES_WAIT,
            "every login fails, because PostgreSQL cannot read a file of its system catalogs",
            Hint.of(
                    "restore the file or its permissions; otherwise switch over if the node is the primary, and rebuild"
                            + " it with 'clusterctl reinit NODE'",
                    "clusterctl reinit NODE")),
    RESOURCES_EXHAUSTED(
            ProblemSeverity.WRITES_WAIT,
            "every login fails, because PostgreSQL has reached a limit on processes, memory or open files",
            Hint.of("on the host, raise the limit (TasksMax, LimitNPROC or LimitNOFILE of the service) or free memory,"
                    + " or reduce the number of clients")),
    CONNECTIONS_EXHAUSTED(
            ProblemSeverity.WRITES_WAIT,
            "PostgreSQL has no free connection for clients",
            Hint.of("terminate idle sessions as a superuser, or raise max_connections")),
    COMMITS_WAIT(
            ProblemSeverity.WRITES_WAIT,
            "commits are waiting for a synchronous standby",
            Hint.of("check the standbys in pg_stat_replication; with synchronous_commit = remote_apply, also check"
                    + " their replay")),
    CERTIFICATE_INVALID(
            ProblemSeverity.WRITES_WAIT,
            "clients that verify the server certificate cannot connect",
            Hints.CERTIFICATE),
    VOLUME_FULL(ProblemSeverity.WRITES_WAIT, "a volume of PostgreSQL is full or not writable", Hints.DISK),
    REPLAY_STALLED(
            ProblemSeverity.NODE,
            "WAL replay is stalled",
            Hint.of(
                    "cancel the queries that conflict with recovery on this standby, or restart it with"
                            + " 'clusterctl restart NODE'",
                    "clusterctl restart NODE")),
    CHECK_FAILED(
            ProblemSeverity.NODE,
            "the state of PostgreSQL is unknown",
            Hint.of("check the server log and the load of this node; the agent repeats its check")),
    WRAPAROUND_NEAR(ProblemSeverity.NODE, "PostgreSQL is approaching wraparound", Hints.VACUUM),
    CERTIFICATE_EXPIRING(ProblemSeverity.NODE, "the server certificate expires soon", Hints.CERTIFICATE),
    CONFIGURATION_INVALID(
            ProblemSeverity.NODE,
            "a configuration file of PostgreSQL is invalid",
            Hint.of("correct the file, then run 'clusterctl reload'", "clusterctl reload")),
    DATA_DAMAGED(
            ProblemSeverity.NODE,
            "table or index files are damaged",
            Hint.of(
                    "if another node has intact files, make it the primary and run 'clusterctl reinit NODE'; otherwise see \"Damaged table files\" in the manual",
                    "clusterctl reinit NODE")),
    PROGRAMS_UNAVAILABLE(
            ProblemSeverity.NODE,
            "the agent cannot start PostgreSQL's programs",
            Hint.of(
                    "reinstall the package that the message points to; if the programs work by hand, run 'systemctl restart quorate-agent' on that node")),
    SERVER_OUTDATED(
            ProblemSeverity.NODE,
            "this minor version of PostgreSQL can skip the wait for synchronous standbys after a start",
            Hints.UPDATE_SERVER),
    DISK_LOW(ProblemSeverity.NODE, "disk space is low", Hints.DISK),
    DISK_CRITICAL(ProblemSeverity.NODE, "disk space is almost exhausted", Hints.DISK),
    STOPPED_FOR_DISK(
            ProblemSeverity.NODE,
            "PostgreSQL was stopped to protect the Raft log from a full volume",
            Hint.of("enlarge the volume or remove other files from it, but never files in pg_wal; PostgreSQL then"
                    + " starts by itself")),

    // WAL archive, backups and dumps
    ARCHIVE_STUCK(
            ProblemSeverity.NODE,
            "WAL archiving is stuck",
            Hint.of("if archive_command hangs, repair the storage that it writes to; if it fails, its error is in the"
                    + " server log. Until then WAL accumulates on disk and is lost if the nodes are lost")),
    ARCHIVER_MISSING(ProblemSeverity.NO_ARCHIVE, "the primary has no archiver", Hints.SET_ARCHIVER),
    INHERITED_WAL_NOT_ARCHIVED(ProblemSeverity.NODE, "could not archive WAL of a previous primary", Hints.AGENT_LOG),
    OWN_WAL_NOT_ARCHIVED(
            ProblemSeverity.NODE, "could not archive WAL that this node wrote as primary", Hints.AGENT_LOG),
    REPOSITORY_FULL(
            ProblemSeverity.NODE,
            "the backup repository is low on disk space",
            Hint.of(
                    "free disk space there, or keep fewer backups with 'clusterctl backup setup --keep N'",
                    "clusterctl backup setup --keep N")),
    BACKUP_FAILED(
            ProblemSeverity.NODE,
            "could not make a backup",
            Hint.of(
                    "fix the error; the agent retries automatically, and 'clusterctl backup now' retries"
                            + " immediately",
                    "clusterctl backup now")),
    BACKUP_OVERDUE(ProblemSeverity.NODE, "a scheduled backup is overdue", Hints.BACK_UP),
    PROOF_FAILED(
            ProblemSeverity.NODE,
            "the newest backup failed verification",
            Hint.of(
                    "fix the error, or make a new backup with 'clusterctl backup now --type full'; then run"
                            + " 'clusterctl backup verify'",
                    "clusterctl backup now --type full",
                    "clusterctl backup verify")),
    PROOF_OVERDUE(
            ProblemSeverity.NODE,
            "a scheduled backup verification is overdue",
            Hint.of(
                    "'clusterctl backup verify' verifies the newest backup, or reports why it cannot",
                    "clusterctl backup verify")),
    DUMP_FAILED(
            ProblemSeverity.NODE,
            "could not dump the databases",
            Hint.of("fix the error; the agent retries automatically and keeps the previous dumps")),
    DUMP_OVERDUE(
            ProblemSeverity.NODE,
            "a scheduled dump is overdue",
            Hint.of("check whether the dump directory responds and whether pg_dump waits for a lock"
                    + " (pg_stat_activity)")),
    BACKUP_DAMAGED(
            ProblemSeverity.NODE,
            "the newest backup is damaged",
            Hint.of(
                    "if pages are damaged, repair them on the primary (REINDEX an index, or switch over to a"
                            + " standby with intact files). Then run 'clusterctl backup now --type full'. Older intact"
                            + " backups do not expire meanwhile",
                    "clusterctl backup now --type full")),
    BACKUP_INCOMPLETE(
            ProblemSeverity.NODE,
            "files of older backups are missing from the repository",
            Hint.of("copy the files back, or remove these backups with pgBackRest's expire command and its option"
                    + " --set")),
    BACKUP_MISSING(ProblemSeverity.NODE, "the current data has no backup", Hints.BACK_UP),
    BACKUP_IN_FUTURE(
            ProblemSeverity.NODE,
            "a backup is dated in the future",
            Hint.of("correct the clocks. pgBackRest may refuse new backups until that time has come or that backup"
                    + " is removed")),
    ARCHIVING_OFF(
            ProblemSeverity.NODE,
            "WAL is not archived",
            Hint.of(
                    "run 'clusterctl restart --pending' to apply archive_mode, which 'clusterctl backup setup'"
                            + " sets",
                    "clusterctl restart --pending",
                    "clusterctl backup setup")),
    ARCHIVE_GAP(
            ProblemSeverity.NODE,
            "WAL is missing from the archive",
            Hint.of(
                    "check archive_command, archive-push-queue-max and the repository's mount on each node."
                            + " Recovery is possible again after the next backup: 'clusterctl backup now'",
                    "clusterctl backup now")),
    PAST_ARCHIVE_GAP(
            ProblemSeverity.NODE,
            "WAL between older backups is missing from the archive",
            Hint.of(
                    "a later backup exists. Find the cause, then run 'clusterctl backup verify' to clear this"
                            + " alarm",
                    "clusterctl backup verify")),
    REPOSITORY_UNAVAILABLE(
            ProblemSeverity.NODE,
            "the backup repository is unavailable",
            Hint.of("make the object store reachable or mount the repository on this node, or correct pgBackRest's"
                    + " configuration. WAL stays in pg_wal until then")),
    REPOSITORY_DIFFERS(
            ProblemSeverity.NODE,
            "this node does not see the primary's backup repository",
            Hint.of("mount the same repository on all nodes. After a failover this node would archive WAL to the"
                    + " wrong location")),
    EXPIRY_HELD(ProblemSeverity.NODE, "the last verified backup is kept beyond the retention", Hints.VERIFY_BACKUP),
    REPOSITORY_OUTDATED(
            ProblemSeverity.NODE,
            "the backup repository has lost its newest backup",
            Hint.of(
                    "check whether the repository was replaced by an older copy or the wrong volume is mounted. If"
                            + " you keep it, run 'clusterctl backup now' and 'clusterctl backup verify'",
                    "clusterctl backup now",
                    "clusterctl backup verify")),

    // Notes
    OPERATION_IN_PROGRESS(ProblemSeverity.NOTE, "a long operation is in progress", Hint.NONE),
    OPERATION_SCHEDULED(ProblemSeverity.NOTE, "a switchover or restart is scheduled", Hint.NONE),
    POSTGRES_SLOW(ProblemSeverity.NOTE, "PostgreSQL is slow", Hint.NONE),
    LOAD_UNPROTECTED(ProblemSeverity.NOTE, "the agent is not protected from PostgreSQL's CPU load", Hint.NONE),
    LOOPBACK_PORT_UNAVAILABLE(ProblemSeverity.NOTE, "could not open a local port for health checks", Hint.NONE),
    SERVER_LOG_MOVE_PENDING(ProblemSeverity.NOTE, "the server log moves at the next restart of PostgreSQL", Hint.NONE),
    WAL_DISCARDED(ProblemSeverity.NOTE, "a rewind or clone discarded WAL, and a copy is retained", Hint.NONE),
    DATA_DIRECTORY_RETAINED(ProblemSeverity.NOTE, "a previous data directory is retained", Hint.NONE),
    STANDBY_NOT_KEPT(ProblemSeverity.NOTE, "a major upgrade could not keep the data of a standby", Hint.NONE),
    ALTER_SYSTEM_REPLACED(
            ProblemSeverity.NOTE, "a node's ALTER SYSTEM settings were replaced with those of the primary", Hint.NONE),
    UNCONFIRMED_WAL_RETAINED(
            ProblemSeverity.NOTE, "copies of WAL segments that archive_command refused are retained", Hint.NONE),
    SETTING_NOT_ADOPTED(ProblemSeverity.NOTE, "a setting of the adopted server was not made cluster-wide", Hint.NONE),
    SETTING_NOT_IN_EFFECT(ProblemSeverity.NOTE, "a configured value is not in effect", Hint.NONE),
    FORMAT_HELD(ProblemSeverity.NOTE, "an operator holds back newer storage formats", Hint.NONE),
    DATABASE_NOT_DUMPED(ProblemSeverity.NOTE, "the newest dump omits a database", Hint.NONE),
    EXTERNAL_BACKUPS(ProblemSeverity.NOTE, "backups are started on the repository host", Hint.NONE),
    TAKEOVER_UNCONFIRMED(
            ProblemSeverity.NOTE,
            "a restored cluster keeps all backups, because the old cluster may still need them",
            Hint.of(
                    "if the old cluster is lost, run 'clusterctl backup setup --take-over'; otherwise give this cluster its own stanza and dump directory, and reset repository.keep_inherited",
                    "clusterctl backup setup --take-over")),
    VERIFICATION_POSTPONED(
            ProblemSeverity.NOTE,
            "a backup verification was not possible",
            Hint.of(
                    "the agent retries after the next backup; if the cause is gone, run 'clusterctl backup verify'",
                    "clusterctl backup verify")),
    ARCHIVE_GAP_ACKNOWLEDGED(ProblemSeverity.NOTE, "an acknowledged gap remains in the WAL archive", Hint.NONE),

    // Other versions
    UNKNOWN(ProblemSeverity.NODE, "the details are not shown without a login", Hints.AGENT_LOG);

    private static final Map<String, ProblemCode> BY_ID =
            Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(ProblemCode::id, code -> code));

    private final ProblemSeverity harm;
    private final String summary;

    @SuppressWarnings("ImmutableEnumChecker") // A hint copies its list of commands.
    private final Hint hint;

    ProblemCode(ProblemSeverity harm, String summary, Hint hint) {
        this.harm = harm;
        this.summary = summary;
        this.hint = hint;
    }

    /** Returns the code with this identifier, or {@link #UNKNOWN} for a code of a later version. */
    public static ProblemCode of(String id) {
        return BY_ID.getOrDefault(id, UNKNOWN);
    }

    /** Returns the stable identifier, such as {@code clone_failed}. */
    public String id() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the usual effect. A condition that blocks writes on the primary is only a warning on a standby. */
    public ProblemSeverity harm() {
        return harm;
    }

    public String summary() {
        return summary;
    }

    /** Returns the advice for a problem that concerns the given node. */
    public Hint hint(String node) {
        return hint.forNode(node);
    }

    public Remark remark(String text) {
        return new Remark(id(), text, "");
    }

    /** Returns true if the problem states that the cluster has no primary, and why. */
    public boolean explainsMissingPrimary() {
        return switch (this) {
            case NOT_INITIALIZED,
                    NO_PRIMARY,
                    CLUSTER_STOPPED,
                    PRIMARY_UNKNOWN,
                    LEASE_HOLDER_UNREACHABLE,
                    PROMOTION_PENDING,
                    NO_LEASE_HOLDER,
                    DETACHING,
                    DETACHED -> true;
            default -> false;
        };
    }

    /** Returns true if the problem states that a node cannot serve all its data. */
    public boolean isUnfitness() {
        return name().startsWith("UNFIT_");
    }

    /** Returns true if a note stays a note even in a cluster that may have lost acknowledged writes. */
    public boolean isAlwaysNote() {
        return switch (this) {
            case OPERATION_IN_PROGRESS,
                    LOAD_UNPROTECTED,
                    SETTING_NOT_IN_EFFECT,
                    ALTER_SYSTEM_REPLACED,
                    FORMAT_HELD,
                    DATABASE_NOT_DUMPED,
                    EXTERNAL_BACKUPS,
                    TAKEOVER_UNCONFIRMED,
                    VERIFICATION_POSTPONED,
                    ARCHIVE_GAP_ACKNOWLEDGED -> true;
            default -> false;
        };
    }
}
