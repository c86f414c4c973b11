package io.quorate.agent.observation;

import java.util.Locale;

/**
 * A condition of a node's PostgreSQL or disks that the lease and the role do not show. The summary and the remedy contain no names or paths,
 * because the web page shows them without a login.
 */
public enum HealthCondition {
    XID_LIMIT(
            Effect.WRITES_REFUSED,
            Scope.PRIMARY,
            "PostgreSQL refuses writes to avoid transaction ID wraparound",
            Text.VACUUM),
    MULTIXACT_LIMIT(
            Effect.WRITES_REFUSED,
            Scope.PRIMARY,
            "PostgreSQL refuses shared row locks to avoid multixact wraparound",
            Text.VACUUM),
    READ_ONLY(
            Effect.WRITES_REFUSED,
            Scope.PRIMARY,
            "the application's transactions are read-only",
            "reset default_transaction_read_only where it is set, in a session that has run"
                    + " SET default_transaction_read_only = off"),
    CONNECTIONS_REFUSED(
            Effect.WRITES_REFUSED,
            Scope.PRIMARY,
            "PostgreSQL refuses the application's connections",
            "correct that as a superuser; if the application uses another role or database, set"
                    + " postgres.application_role and postgres.application_database in the agent configuration files"),
    CONNECTIONS_EXHAUSTED(
            Effect.WRITES_REFUSED,
            Scope.SERVER,
            "PostgreSQL has no free connection for clients",
            "terminate idle sessions as a superuser, or raise max_connections"),
    COMMITS_WAIT(
            Effect.WRITES_REFUSED,
            Scope.PRIMARY,
            "commits are waiting for a synchronous standby",
            "check the standbys in pg_stat_replication; with synchronous_commit = remote_apply, also check their replay"),
    CERTIFICATE_INVALID(
            Effect.WRITES_REFUSED,
            Scope.SERVER,
            "clients that verify the server certificate cannot connect",
            Text.CERTIFICATE),
    VOLUME_FULL(Effect.WRITES_REFUSED, Scope.SERVER, "a volume of PostgreSQL is full or not writable", Text.DISK),
    REPLAY_STALLED(
            Effect.NOT_REPLAYING,
            Scope.STANDBY,
            "WAL replay is stalled",
            "cancel the queries that conflict with recovery on this standby, or restart it with 'clusterctl restart NODE'"),
    CHECK_FAILED(
            Effect.UNKNOWN,
            Scope.SERVER,
            "the state of PostgreSQL is unknown",
            "check the server log and the load of this node; the agent repeats its check"),
    WRAPAROUND_NEAR(Effect.WARNING, Scope.PRIMARY, "PostgreSQL is approaching wraparound", Text.VACUUM),
    CERTIFICATE_EXPIRING(Effect.WARNING, Scope.SERVER, "the server certificate expires soon", Text.CERTIFICATE),
    CONFIGURATION_INVALID(
            Effect.WARNING,
            Scope.NODE,
            "a configuration file of PostgreSQL is invalid",
            "correct the file, then run 'clusterctl reload'"),
    DISK_LOW(Effect.DISK_SPACE, Scope.NODE, "disk space is low", Text.DISK),
    DISK_CRITICAL(Effect.DISK_SPACE, Scope.NODE, "disk space is almost exhausted", Text.DISK),
    STOPPED_FOR_DISK(
            Effect.DISK_SPACE,
            Scope.NODE,
            "PostgreSQL was stopped to protect the Raft log from a full volume",
            "enlarge the volume or remove other files from it, but never files in pg_wal; PostgreSQL then starts by itself");

    /** What a condition means for clients. */
    public enum Effect {
        /** On the primary, clients cannot write. */
        WRITES_REFUSED,
        NOT_REPLAYING,
        /** Any other condition may be present without being reported. */
        UNKNOWN,
        WARNING,
        DISK_SPACE
    }

    /** Standbys see the primary's catalogs too. Only the primary reports what they contain. */
    private enum Scope {
        PRIMARY,
        STANDBY,
        SERVER,
        NODE
    }

    private static final class Text {
        static final String VACUUM = "end whatever holds back the oldest transaction ID (ROLLBACK PREPARED,"
                + " pg_drop_replication_slot, pg_terminate_backend), then run VACUUM in that database as a superuser;"
                + " a switchover does not help";
        static final String CERTIFICATE = "replace the file in ssl_cert_file; the agent reloads it within seconds";
        static final String DISK = "enlarge the volume or free disk space, for example with DROP TABLE;"
                + " 'clusterctl check slots archive' shows what retains WAL";

        private Text() {}
    }

    private final Effect effect;
    private final Scope scope;
    private final String summary;
    private final String remedy;

    HealthCondition(Effect effect, Scope scope, String summary, String remedy) {
        this.effect = effect;
        this.scope = scope;
        this.summary = summary;
        this.remedy = remedy;
    }

    public Effect effect() {
        return effect;
    }

    public String summary() {
        return summary;
    }

    public String remedy() {
        return remedy;
    }

    /** Returns the name by which programs recognize the condition. */
    public String code() {
        return name().toLowerCase(Locale.ROOT);
    }

    public HealthIssue issue(String detail) {
        return new HealthIssue(this, detail);
    }

    boolean appliesTo(NodeRole role) {
        return switch (scope) {
            case PRIMARY -> role == NodeRole.PRIMARY;
            case STANDBY -> role == NodeRole.STANDBY;
            case SERVER -> role == NodeRole.PRIMARY || role == NodeRole.STANDBY;
            case NODE -> true;
        };
    }
}
