package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.health.UnloggedRows;
import io.quorate.agent.postgres.repair.NodeRoles;
import io.quorate.agent.postgres.session.ClearTextRefusal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Finds what a source still needs before a standby cluster can follow it. It changes nothing, and an instance is used once. */
public final class SourceCheck {
    private static final String ROLE = UpstreamConfig.REPLICATION_ROLE;
    private static final String RUN_SQL = "run this with psql in the database postgres:";

    /** Allows for a new process on a busy host, which loads the driver and TLS during its first connection. */
    static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** Each of three nodes uses two WAL senders during its clone. */
    private static final int SENDERS = 6;

    /** Finds the first rule for the role from this host. Host names in a rule are assumed to match. */
    private static final String FIRST_RULE = """
            SELECT auth_method, options::text ~ 'clientcert=', options::text ~ 'clientcert=verify-full' AND options::text !~ 'map='
            FROM pg_hba_file_rules
            WHERE type IN ('host', 'hostnogssenc', CASE current_setting('ssl') WHEN 'on' THEN 'hostssl' ELSE 'hostnossl' END)
            AND database && ?::text[] AND user_name && ARRAY['all', ?::text]
            AND CASE WHEN netmask IS NULL THEN true WHEN family(netmask::inet) <> family(inet_client_addr()) THEN false
            ELSE address::inet & netmask::inet = inet_client_addr() & netmask::inet END LIMIT 1""";

    private final Source source;
    private final String user;
    private final String password;
    private final Optional<Path> programs;
    private final boolean acceptsUnloggedLoss;
    private final Set<String> refusals = new LinkedHashSet<>();
    private final Map<String, List<String>> needs = new LinkedHashMap<>();
    private final Set<String> losses = new LinkedHashSet<>();
    private final Set<String> warnings = new LinkedHashSet<>();
    private final Map<String, String> systems = new TreeMap<>();
    private final List<String> primaries = new ArrayList<>();
    private final List<String> streaming = new ArrayList<>();
    private Optional<String> settings = Optional.empty();

    /** The lines to print, whether the source can be followed as it is, and if so its settings for {@code clusterctl apply}. */
    public record Report(List<String> lines, boolean isReady, Optional<String> settings) {}

    /**
     * Creates a check.
     *
     * @param programs the directory of the PostgreSQL programs on this host
     */
    public SourceCheck(
            Source source, String user, String password, Optional<Path> programs, boolean acceptsUnloggedLoss) {
        this.acceptsUnloggedLoss = acceptsUnloggedLoss;
        this.source = source;
        this.user = user;
        this.password = password;
        this.programs = programs;
    }

    public Report run() throws IOException, InterruptedException {
        for (String host : source.hosts()) {
            try (ServerSession session = open(host, UpstreamConfig.DATABASE)) {
                check(host, session);
            } catch (SQLException e) {
                refusals.add("could not check " + host + ": " + FailureText.of(e)
                        + (!(e instanceof ClearTextRefusal.PasswordWithheld)
                                        && String.valueOf(e.getSQLState()).matches("28...|42501|08004")
                                ? " (name a superuser with user=, and set PGPASSWORD)"
                                : ""));
            }
        }
        boolean followsStandby =
                refusals.isEmpty() && streaming.size() == source.hosts().size();
        if (followsStandby) {
            checkStandby(streaming.get(0));
        }
        if (Set.copyOf(systems.values()).size() > 1) {
            refusals.add("the hosts have different system identifiers, so they are not one cluster: " + systems);
        } else if (refusals.isEmpty() && primaries.size() != 1 && !followsStandby) {
            refusals.add("expected one primary among the hosts, or only streaming standbys, but found "
                    + (primaries.isEmpty() ? "neither" : primaries));
        }
        refusals.addAll(losses);
        List<String> lines = new ArrayList<>();
        refusals.forEach(text -> lines.add("refused: " + text));
        needs.forEach((text, hosts) -> lines.add("needed on " + String.join(", ", hosts) + ": " + text));
        boolean isReady = lines.isEmpty();
        warnings.forEach(text -> lines.add("warning: " + text));
        if (isReady) {
            lines.add("The source is ready.");
        }
        return new Report(lines, isReady, isReady ? settings : Optional.empty());
    }

    private ServerSession open(String host, String database) throws SQLException {
        return ServerSessions.openSourceDatabase(
                Upstream.ofSource(source, host, Epoch.NONE), database, user, password, Deadline.in(TIMEOUT));
    }

    private void check(String host, ServerSession session) throws SQLException, IOException, InterruptedException {
        List<String> mismatch = SourcePreflight.versionRefusals(
                Integer.parseInt(session.text("SHOW server_version_num")) / 10_000, programs);
        refusals.addAll(mismatch);
        if (programs.isEmpty()) {
            refusals.add("could not find the PostgreSQL programs on this host: install them, or add them to PATH");
        }
        if (programs.isEmpty() || !mismatch.isEmpty()) {
            return;
        }
        systems.put(host, session.text("SELECT system_identifier FROM pg_control_system()"));
        boolean isPrimary = !session.isTrue("SELECT pg_is_in_recovery()");
        if (isPrimary) {
            primaries.add(host);
            needLines(host, RUN_SQL, NodeRoles.statementsForSource(session));
        }
        checkReplication(host, session);
        if (isPrimary) {
            checkContents(host, session);
        } else if (session.isTrue("SELECT " + SourceProbe.IS_RECEIVING)) {
            streaming.add(host);
        }
    }

    /** Checks a standby in place of a primary that the new cluster cannot reach. */
    private void checkStandby(String host) throws IOException, InterruptedException {
        String primary = "the primary of " + host;
        try (ServerSession session = open(host, UpstreamConfig.DATABASE)) {
            needLines(primary, RUN_SQL, NodeRoles.statementsForSource(session));
            if (!session.isTrue("SELECT full_page_writes FROM pg_control_checkpoint()")) {
                need(primary, "set full_page_writes to on, so that a standby can be cloned");
            }
            if (!session.text("SHOW recovery_min_apply_delay").equals("0")) {
                need(host, "reset recovery_min_apply_delay, because a node that inherits it cannot be promoted");
            }
            warnings.add(
                    "no host is a primary, so the cluster follows a standby, and gets that server's rules and parameters");
            warnings.add(SourceContents.UNSEEN_SLOTS);
            checkContents(host, session);
        } catch (SQLException e) {
            refusals.add("could not check " + host + ": " + FailureText.of(e));
        }
    }

    private void checkContents(String host, ServerSession session)
            throws SQLException, IOException, InterruptedException {
        checkWal(session);
        checkSuperuser(session);
        SourceContents contents = new SourceContents(programs.orElseThrow(), refusals::add, warnings::add);
        contents.checkServer(session);
        boolean isIncomplete = false;
        for (String database : column(session, "SELECT datname FROM pg_database WHERE datallowconn ORDER BY 1")) {
            try (ServerSession inside = open(host, database)) {
                UnloggedRows rows = new UnloggedRows(Deadline.in(TIMEOUT));
                rows.examine(inside, database);
                rows.description().ifPresent(this::reportUnloggedRows);
                contents.checkDatabase(inside, database);
            } catch (SQLException e) {
                warnings.add("could not check the unlogged tables and collations of database " + database + ": "
                        + FailureText.of(e));
                isIncomplete = true;
            }
        }
        if (isIncomplete && SourceUnloggedRows.hasPages(session)) {
            reportUnloggedRows("those of a database that could not be checked may have rows");
        }
        settings = new SourceSettings(session, warnings::add).file();
    }

    private void reportUnloggedRows(String description) {
        String text = "unlogged tables are not copied, and " + description;
        if (acceptsUnloggedLoss) {
            warnings.add(text);
        } else {
            losses.add(text
                    + " (to keep the rows, run ALTER TABLE ... SET LOGGED; to lose them, add --accept-unlogged-loss)");
        }
    }

    /** Checks what every host needs, because each can become the source's primary. */
    private void checkReplication(String host, ServerSession session) throws SQLException {
        List<String> rules = new ArrayList<>();
        for (String database : List.of("replication", UpstreamConfig.DATABASE)) {
            String matching = database.equals("replication") ? "{replication}" : "{all," + database + "}";
            Optional<List<Optional<String>>> rule =
                    session.rows(FIRST_RULE, matching, ROLE).stream().findFirst();
            if (rule.isEmpty() || !checkLogin(host, session, rule.get())) {
                rules.add((source.requiresTls() ? "hostssl " : "host ") + database + " " + ROLE + " all scram-sha-256");
            }
        }
        needLines(
                host,
                "put this first in pg_hba.conf (or in Patroni's pg_hba), and reload. You can replace 'all' with the nodes' network:",
                rules);
        int senders = SENDERS
                + Integer.parseInt(session.text("SELECT count(*) FROM pg_stat_replication WHERE usename <> ?", ROLE));
        if (Integer.parseInt(session.text("SHOW max_wal_senders")) < senders) {
            need(host, "set max_wal_senders to at least " + senders + ", so that three nodes can clone, and restart");
        }
        if (session.isTrue(
                "SELECT count(*) >= current_setting('max_replication_slots')::int FROM pg_replication_slots WHERE NOT temporary")) {
            need(host, "raise max_replication_slots, because each clone needs a temporary slot, and restart");
        }
        if (session.isTrue("SELECT datconnlimit = 0 FROM pg_database WHERE datname = current_database()")) {
            need(host, "let " + ROLE + " connect: run ALTER DATABASE postgres CONNECTION LIMIT -1 on the primary");
        }
        if (session.text("SHOW wal_level").equals("minimal")) {
            need(host, "set wal_level to replica, and restart");
        }
        if (session.text("SHOW synchronous_standby_names").contains("*")) {
            need(
                    host,
                    "replace * in synchronous_standby_names with the names of the source's standbys. Otherwise the new nodes"
                            + " confirm commits, which a failover of the source can then lose");
        }
    }

    /** Checks the options of {@code --source} against a row of {@link #FIRST_RULE}. Returns false if no option can satisfy it. */
    private boolean checkLogin(String host, ServerSession session, List<Optional<String>> rule) throws SQLException {
        String method = rule.get(0).orElse("");
        SourceLogin login = source.login();
        boolean isClearText = Set.of("password", "ldap", "pam", "radius").contains(method);
        boolean isScram = Set.of("scram-sha-256", "md5").contains(method);
        if (!isScram && !isClearText && !Set.of("trust", "cert").contains(method)) {
            return false;
        }
        String subject = "the pg_hba.conf rule for " + ROLE;
        if ((isClearText && login.refusesClearText())
                || (!isScram && login.needsChannelBinding(source.requiresTls()))) {
            need(
                    host,
                    subject + " has the method " + method
                            + ": change it to scram-sha-256, or add sslmode=verify-full and sslrootcert to --source");
        }
        if (rule.get(1).equals(Optional.of("t")) && login.certificate().isEmpty()) {
            need(host, subject + " requires a client certificate: add sslcert and sslkey to --source");
        } else if (rule.get(2).equals(Optional.of("t"))) {
            String name = session.text(
                    "SELECT COALESCE(substring(client_dn FROM '/CN=([^/]*)'), '') FROM pg_stat_ssl WHERE pid = pg_backend_pid()");
            String mismatch =
                    subject + " requires a client certificate with that common name, but sslcert has \"" + name + "\"";
            if (name.equals(user) && !name.equals(ROLE)) {
                warnings.add(mismatch + ": give 'init' the role's own certificate");
            } else if (!name.equals(ROLE)) {
                need(host, mismatch);
            }
        }
        return true;
    }

    private void checkSuperuser(ServerSession session) throws SQLException {
        SourceSuperusers superusers = SourceSuperusers.of(session);
        superusers
                .replacementFor(SourceSuperusers.DEFAULT)
                .ifPresentOrElse(
                        other -> warnings.add("the source has no superuser " + SourceSuperusers.DEFAULT
                                + " that may log in, so the nodes need postgres.superuser: " + other
                                + ". 'init' writes that setting into a new agent configuration file"),
                        () -> superusers.refusal(SourceSuperusers.DEFAULT).ifPresent(refusals::add));
    }

    private void checkWal(ServerSession primary) throws SQLException {
        if (primary.isTrue(
                "SELECT pg_size_bytes(current_setting('wal_keep_size')) < pg_size_bytes('1GB') AND NOT EXISTS"
                        + " (SELECT FROM pg_replication_slots WHERE slot_type = 'physical' AND restart_lsn IS NOT NULL AND starts_with(slot_name, ?))",
                SourceWatch.slotOf(""))) {
            warnings.add("wal_keep_size is " + primary.text("SHOW wal_keep_size")
                    + ", and a node that falls further behind may need a new clone. Raise it, or run SELECT pg_create_physical_replication_slot('"
                    + SourceWatch.slotOf("CLUSTER") + "', true) with the new cluster's name");
        }
        if (primary.isTrue(
                "SELECT 'on' NOT IN (current_setting('wal_log_hints'), current_setting('data_checksums'))")) {
            warnings.add(
                    "wal_log_hints and data checksums are off, so a node that has diverged from the source cannot be rewound:"
                            + " set wal_log_hints to on, and restart");
        }
    }

    private void needLines(String host, String action, List<String> lines) {
        if (!lines.isEmpty()) {
            need(host, action + "\n    " + String.join("\n    ", lines));
        }
    }

    private void need(String host, String action) {
        needs.computeIfAbsent(action, _ -> new ArrayList<>()).add(host);
    }

    static List<String> column(ServerSession session, String query) throws SQLException {
        return session.rows(query).stream().flatMap(row -> row.get(0).stream()).toList();
    }
}
