package io.quorate.agent.config;

import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.core.server.ResponseTimeouts;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.LeaseArithmetic;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Defines all settings of the agent configuration file. The example file documents each of them, and a test checks that
 * the two agree.
 */
final class Schema {
    static final Setting<String> CLUSTER = Setting.required("cluster", Scope.NODE, Format.NAME);
    static final Setting<NodeId> NODE = Setting.required("node", Scope.NODE, Format.NODE);
    static final Setting<MemberKind> KIND = Setting.defaulted("kind", Scope.NODE, Format.KIND, "data");

    static final Setting<Path> STATE_DIRECTORY = Setting.required("state_directory", Scope.NODE, Format.PATH);
    static final Setting<Path> RAFT_DIRECTORY =
            Setting.derived("raft_directory", Scope.NODE, Format.PATH, "raft below state_directory");
    static final Setting<Path> SECRETS_DIRECTORY =
            Setting.derived("secrets_directory", Scope.NODE, Format.PATH, "secrets below state_directory");
    static final Setting<Path> LEASE_DIRECTORY =
            Setting.derived("lease_directory", Scope.NODE, Format.PATH, "lease below state_directory");

    static final Setting<Address> LISTEN_RAFT =
            Setting.derived("listen.raft", Scope.LISTENER, Format.ADDRESS, "raft of this node's entry in peers");
    static final Setting<Address> LISTEN_API =
            Setting.derived("listen.api", Scope.LISTENER, Format.ADDRESS, "api of this node's entry in peers");
    static final Setting<Address> LISTEN_HTTP =
            Setting.optional("listen.http", Scope.LISTENER, Format.ADDRESS, "none, no HTTP");
    static final Setting<Address> LISTEN_ROLE =
            Setting.optional("listen.role", Scope.LISTENER, Format.ADDRESS, "none, the port is not opened");
    static final Setting<Boolean> HTTP_TLS =
            Setting.derived("http.tls", Scope.SHARED, Format.SWITCH, "true if http.cert_file is set, otherwise false");
    static final Setting<Path> HTTP_CERT_FILE =
            Setting.optional("http.cert_file", Scope.FILE, Format.PATH, "none, the node's own certificate is used");
    static final Setting<Path> HTTP_KEY_FILE =
            Setting.optional("http.key_file", Scope.FILE, Format.PATH, "none, the key is read from http.cert_file");
    static final Setting<Boolean> LOAD_BALANCE =
            Setting.derived("load_balance", Scope.NODE, Format.SWITCH, "load_balance of this node's entry in peers");
    static final Setting<String> TRANSPORT = Setting.optional(
            "transport",
            Scope.NODE,
            Format.TRANSPORT,
            "TLS if secrets_directory contains a certificate authority, otherwise plaintext on loopback only");

    static final Setting<Path> POSTGRES_DATA =
            Setting.optional("postgres.data", Scope.NODE, Format.PATH, "none, required unless kind is witness");
    static final Setting<Path> POSTGRES_WAL_DIRECTORY = Setting.optional(
            "postgres.wal_directory", Scope.FILE, Format.PATH, "none, the WAL stays on its current volume");
    static final Setting<Long> POSTGRES_WAL_SEGMENT_SIZE =
            Setting.defaulted("postgres.wal_segment_size", Scope.SHARED, Format.SEGMENT_SIZE, "16MB");
    static final Setting<String> POSTGRES_LOCALE = Setting.defaulted(
            "postgres.locale", Scope.SHARED, Format.nameLike("en_US.UTF-8"), InitdbConfig.DEFAULT.locale());
    static final Setting<String> POSTGRES_ENCODING = Setting.defaulted(
            "postgres.encoding", Scope.SHARED, Format.nameLike("LATIN1"), InitdbConfig.DEFAULT.encoding());
    static final Setting<Path> POSTGRES_BINARIES = Setting.derived(
            "postgres.binaries",
            Scope.PROGRAM,
            Format.PATH,
            "found in PATH, /usr/lib/postgresql/*/bin or /usr/pgsql-*/bin (the version of the data directory, else the newest supported one)");
    static final Setting<Address> POSTGRES_LISTEN = Setting.derived(
            "postgres.listen", Scope.LISTENER, Format.ADDRESS, "postgres of this node's entry in peers");
    static final Setting<Boolean> POSTGRES_LOCAL_CLIENTS =
            Setting.defaulted("postgres.local_clients", Scope.SHARED, Format.SWITCH, "false");
    static final Setting<Path> POSTGRES_CONFIG =
            Setting.derived("postgres.config", Scope.FILE, Format.PATH, "postgresql.user.conf below state_directory");
    static final Setting<Path> POSTGRES_HBA =
            Setting.derived("postgres.hba", Scope.FILE, Format.PATH, "pg_hba.user.conf below state_directory");
    static final Setting<String> POSTGRES_LOG = Setting.optional(
            "postgres.log", Scope.NODE, Format.LOG, "postgres/log/postgresql.log below state_directory");
    static final Setting<Long> POSTGRES_LOG_MAX_SIZE = Setting.optional(
            "postgres.log_max_size",
            Scope.NODE,
            Format.size(64L << 10),
            "16MB for the default file, and no limit for a file that postgres.log names");
    static final Setting<String> POSTGRES_SUPERUSER =
            Setting.defaulted("postgres.superuser", Scope.SHARED, Format.IDENTIFIER, "postgres");
    static final Setting<String> POSTGRES_APPLICATION_ROLE =
            Setting.defaulted("postgres.application_role", Scope.SHARED, Format.IDENTIFIER, "app");
    static final Setting<String> POSTGRES_APPLICATION_DATABASE =
            Setting.defaulted("postgres.application_database", Scope.SHARED, Format.IDENTIFIER, "app");
    static final Setting<Boolean> POSTGRES_ADOPT =
            Setting.defaulted("postgres.adopt", Scope.NODE, Format.SWITCH, "false");
    static final Setting<Boolean> POSTGRES_CREATE_APPLICATION =
            Setting.defaulted("postgres.create_application", Scope.SHARED, Format.SWITCH, "true");
    static final Setting<String> POSTGRES_KEEP_SLOTS =
            Setting.optional("postgres.keep_slots", Scope.NODE, Format.SLOT_NAMES, "none");
    static final Setting<String> POSTGRES_DROP_SLOTS =
            Setting.optional("postgres.drop_slots", Scope.NODE, Format.SLOT_NAMES, "none");
    static final Setting<Long> POSTGRES_DIVERGENT_WAL_QUOTA =
            Setting.defaulted("postgres.divergent_wal_quota", Scope.SHARED, Format.size(64L << 20), "16GB");
    static final Setting<Long> POSTGRES_CLONE_MAX_RATE =
            Setting.optional("postgres.clone_max_rate", Scope.SHARED, Format.RATE, "none, no limit");

    static final Setting<Duration> POSTGRES_UNRESPONSIVE_TIMEOUT = Setting.defaulted(
            "postgres.unresponsive_timeout",
            Scope.SHARED,
            Format.duration(ResponseTimeouts.MIN_UNRESPONSIVE, Duration.ofHours(1)),
            "5s");
    static final Setting<Duration> POSTGRES_OVERLOAD_TIMEOUT = Setting.defaulted(
            "postgres.overload_timeout",
            Scope.SHARED,
            Format.duration(Duration.ofSeconds(10), Duration.ofHours(24)),
            "5min");

    static final Setting<String> SOURCE_HOSTS =
            Setting.optional("source.hosts", Scope.SHARED, Format.ADDRESSES, "none, the cluster has its own primary");
    static final Setting<Boolean> SOURCE_REQUIRE_TLS =
            Setting.defaulted("source.require_tls", Scope.SHARED, Format.SWITCH, "false");
    static final Setting<Path> SOURCE_CA_FILE = Setting.optional(
            "source.ca_file", Scope.FILE, Format.PATH, "none, the source's certificate is not verified");
    static final Setting<Boolean> SOURCE_VERIFY_NAME =
            Setting.defaulted("source.verify_host_name", Scope.SHARED, Format.SWITCH, "true");
    static final Setting<Path> SOURCE_CERT_FILE = Setting.optional("source.cert_file", Scope.FILE, Format.PATH, "none");
    static final Setting<Path> SOURCE_KEY_FILE =
            Setting.optional("source.key_file", Scope.FILE, Format.PATH, "none, the key is read from source.cert_file");
    static final Setting<Boolean> SOURCE_CLEAR_TEXT =
            Setting.defaulted("source.allow_cleartext", Scope.SHARED, Format.SWITCH, "false");
    static final Setting<String> SOURCE_STANZA = Setting.optional("source.stanza", Scope.SHARED, Format.STANZA, "none");
    static final Setting<Path> SOURCE_REPOSITORY = Setting.optional(
            "source.repository", Scope.FILE, Format.PATH, "the repository in pgBackRest's configuration file");

    static final Setting<Path> HOOKS_ON_ROLE_CHANGE =
            Setting.optional("hooks.on_role_change", Scope.PROGRAM, Format.PATH, "none, no program is called");
    static final Setting<Duration> HOOKS_TIMEOUT = Setting.defaulted(
            "hooks.timeout", Scope.SHARED, Format.duration(Duration.ofMillis(100), Duration.ofMinutes(10)), "10s");

    static final Setting<Duration> LEASE_DURATION = Setting.defaulted(
            "lease.duration", Scope.SHARED, Format.duration(Duration.ofSeconds(1), Duration.ofHours(1)), "6s");
    static final Setting<Duration> LEASE_MARGIN = Setting.defaulted(
            "lease.margin", Scope.SHARED, Format.duration(Duration.ofMillis(1), Duration.ofMinutes(10)), "1s");
    static final Setting<Duration> LEASE_RENEWAL_INTERVAL = Setting.defaulted(
            "lease.renewal_interval",
            Scope.SHARED,
            Format.duration(Duration.ofMillis(100), Duration.ofMinutes(10)),
            "1s");

    /**
     * This is the only lease setting that is local to a node, because it depends on the machine's speed. The other
     * lease settings are recorded in the Raft log.
     */
    static final Setting<Duration> LEASE_GUARD_STOP_TIME_FLOOR = Setting.defaulted(
            "lease.guard_stop_time_floor",
            Scope.NODE,
            Format.duration(LeaseArithmetic.GUARD_STOP_TIME, Duration.ofMinutes(1)),
            "500ms");

    static final Setting<Durability> DURABILITY =
            Setting.defaulted("durability", Scope.SHARED, Format.DURABILITY, "quorum");
    static final Setting<Integer> ACKNOWLEDGEMENTS = Setting.defaulted(
            "acknowledgements", Scope.SHARED, Format.integer(1, ClusterSettings.MAX_ACKNOWLEDGEMENTS), "1");
    static final Setting<Long> MAX_LAG_ON_FAILOVER =
            Setting.defaulted("max_lag_on_failover", Scope.SHARED, Format.size(0), "16MB");
    static final Setting<Boolean> EAGER_FAILOVER =
            Setting.defaulted("eager_failover", Scope.SHARED, Format.SWITCH, "false");

    static final Setting<CrashPolicy.Action> PRIMARY_CRASH_ACTION =
            Setting.defaulted("primary_crash.action", Scope.SHARED, Format.CRASH_ACTION, "auto");
    static final Setting<Duration> PRIMARY_CRASH_RESTART_TIMEOUT = Setting.defaulted(
            "primary_crash.restart_timeout",
            Scope.SHARED,
            Format.duration(Duration.ofSeconds(1), Duration.ofHours(24)),
            "1min");
    static final Setting<Duration> PRIMARY_CRASH_MIN_FAILOVER_INTERVAL = Setting.defaulted(
            "primary_crash.min_failover_interval",
            Scope.SHARED,
            Format.duration(Duration.ZERO, Duration.ofHours(24)),
            "2min");

    /**
     * The upper limit for the election timeouts. Followers detect a failed leader after up to twice the timeout, and
     * the lease timing assumes an election within 3 s.
     */
    static final Duration MAX_ELECTION_TIMEOUT = Duration.ofMillis(1200);

    static final Setting<Duration> RAFT_ELECTION_TIMEOUT_MIN = Setting.defaulted(
            "raft.election_timeout_min",
            Scope.SHARED,
            Format.duration(Duration.ofMillis(150), MAX_ELECTION_TIMEOUT),
            "700ms");
    static final Setting<Duration> RAFT_ELECTION_TIMEOUT_MAX = Setting.defaulted(
            "raft.election_timeout_max",
            Scope.SHARED,
            Format.duration(Duration.ofMillis(200), MAX_ELECTION_TIMEOUT),
            "1200ms");
    static final Setting<Long> RAFT_MIN_FREE_SPACE =
            Setting.defaulted("raft.min_free_space", Scope.SHARED, Format.size(16L << 20), "64MB");
    static final Setting<Duration> STATUS_INTERVAL = Setting.defaulted(
            "status_interval", Scope.SHARED, Format.duration(Duration.ofMillis(100), Duration.ofSeconds(2)), "500ms");

    /** The key of the peer list. Each entry has the settings defined in {@link PeerSettings}. */
    static final String PEERS = "peers";

    static final List<Setting<?>> NODE_SETTINGS = List.of(
            CLUSTER,
            NODE,
            KIND,
            STATE_DIRECTORY,
            RAFT_DIRECTORY,
            SECRETS_DIRECTORY,
            LEASE_DIRECTORY,
            LISTEN_RAFT,
            LISTEN_API,
            LISTEN_HTTP,
            LISTEN_ROLE,
            HTTP_TLS,
            HTTP_CERT_FILE,
            HTTP_KEY_FILE,
            LOAD_BALANCE,
            TRANSPORT,
            POSTGRES_DATA,
            POSTGRES_WAL_DIRECTORY,
            POSTGRES_WAL_SEGMENT_SIZE,
            POSTGRES_LOCALE,
            POSTGRES_ENCODING,
            POSTGRES_BINARIES,
            POSTGRES_LISTEN,
            POSTGRES_LOCAL_CLIENTS,
            POSTGRES_CONFIG,
            POSTGRES_HBA,
            POSTGRES_LOG,
            POSTGRES_LOG_MAX_SIZE,
            POSTGRES_SUPERUSER,
            POSTGRES_APPLICATION_ROLE,
            POSTGRES_APPLICATION_DATABASE,
            POSTGRES_CREATE_APPLICATION,
            POSTGRES_ADOPT,
            POSTGRES_KEEP_SLOTS,
            POSTGRES_DROP_SLOTS,
            POSTGRES_DIVERGENT_WAL_QUOTA,
            POSTGRES_CLONE_MAX_RATE,
            POSTGRES_UNRESPONSIVE_TIMEOUT,
            POSTGRES_OVERLOAD_TIMEOUT,
            SOURCE_HOSTS,
            SOURCE_REQUIRE_TLS,
            SOURCE_CA_FILE,
            SOURCE_VERIFY_NAME,
            SOURCE_CERT_FILE,
            SOURCE_KEY_FILE,
            SOURCE_CLEAR_TEXT,
            SOURCE_STANZA,
            SOURCE_REPOSITORY,
            HOOKS_ON_ROLE_CHANGE,
            HOOKS_TIMEOUT,
            LEASE_DURATION,
            LEASE_MARGIN,
            LEASE_RENEWAL_INTERVAL,
            LEASE_GUARD_STOP_TIME_FLOOR,
            DURABILITY,
            ACKNOWLEDGEMENTS,
            MAX_LAG_ON_FAILOVER,
            EAGER_FAILOVER,
            PRIMARY_CRASH_ACTION,
            PRIMARY_CRASH_RESTART_TIMEOUT,
            PRIMARY_CRASH_MIN_FAILOVER_INTERVAL,
            RAFT_ELECTION_TIMEOUT_MIN,
            RAFT_ELECTION_TIMEOUT_MAX,
            RAFT_MIN_FREE_SPACE,
            STATUS_INTERVAL);

    private Schema() {}

    /**
     * Returns the settings in a section, keyed by their path relative to that section. The section "" is the whole
     * file.
     */
    static Map<String, Setting<?>> within(List<Setting<?>> settings, String section) {
        Map<String, Setting<?>> found = new TreeMap<>();
        settings.stream()
                .filter(setting -> setting.path().startsWith(section))
                .forEach(setting -> found.put(setting.path().substring(section.length()), setting));
        return found;
    }

    static Stream<Setting<?>> all() {
        return Stream.concat(NODE_SETTINGS.stream(), PeerSettings.ALL.stream());
    }
}
