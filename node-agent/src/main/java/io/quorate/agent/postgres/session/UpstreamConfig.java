package io.quorate.agent.postgres.session;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.SessionOptions;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.transport.HostName;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the libpq connection strings and PostgreSQL parameters with which this node connects to another node. None of
 * them contains a password.
 */
public final class UpstreamConfig {
    /** The role that nodes use to connect to each other. */
    public static final String REPLICATION_ROLE = "quorate_replication";

    /** The database that pg_rewind and the agents connect to. */
    public static final String DATABASE = "postgres";

    /** The custom parameter that shows which node the server is configured to stream from. */
    public static final String UPSTREAM_SETTING = "quorate.upstream";

    /** The custom parameter with which a demoted cluster shows its shutdown checkpoint and its source hosts to that source. */
    public static final String DEMOTION_SETTING = "quorate.demotion";

    /** The first major version whose libpq can refuse to send a password in clear text without channel binding. */
    public static final int FIRST_WITH_REQUIRE_AUTH = 16;

    /** The prefix of the replication slots that belong to Quorate. */
    public static final String SLOT_PREFIX = "quorate_";

    private static final String TLS_REQUIRED = " sslmode=require channel_binding=require";

    private static final String OPTIONS = " options=" + quoted(SessionOptions.WAL_SENDER_TIMEOUT);

    /** The database that a standby connects to for synchronizing failover slots. A WAL receiver ignores it. */
    private static final String SYNC_DATABASE = " dbname=" + DATABASE;

    /** The name of a certificate file that is never created. */
    private static final String NO_FILE = "no-certificate";

    private static final Pattern NAMED = Pattern.compile("(?m)^" + Pattern.quote(UPSTREAM_SETTING) + " = '([^']+)'$");

    private static final Pattern HOSTS = Pattern.compile("host='([^',]+)[^']*'(.* hostaddr=)'([^']*)'");

    private UpstreamConfig() {}

    public static String none() {
        return ConfigText.setting("primary_conninfo", "")
                + ConfigText.setting("primary_slot_name", "")
                + ConfigText.setting(UPSTREAM_SETTING, "");
    }

    /**
     * Returns the parameters that make the server stream from the upstream node.
     *
     * @param applicationName the standby name that the upstream may wait for, or the name used for cloning
     */
    public static String streaming(
            String slot, String applicationName, Upstream upstream, Path passwords, int version) {
        return ConfigText.setting(
                        "primary_conninfo", conninfo(applicationName, upstream, passwords, version) + SYNC_DATABASE)
                + ConfigText.setting("primary_slot_name", slot)
                + ConfigText.setting(UPSTREAM_SETTING, upstream.node().name());
    }

    /**
     * Returns the configuration text with the current addresses and the options of {@link #conninfo} in {@code primary_conninfo}, unless that is
     * empty. libpq uses the last value of a repeated keyword.
     */
    public static String updated(String text) {
        return ConfigText.lines(text).stream()
                .map(line -> {
                    boolean isConninfo = ConfigText.nameIn(line).equals(Optional.of("primary_conninfo"));
                    String value = isConninfo ? ConfigText.valueIn(line) : "";
                    String updated = withKnownAddresses(with(with(value, OPTIONS), SYNC_DATABASE));
                    return updated.equals(value) ? line : ConfigText.setting("primary_conninfo", updated);
                })
                .collect(Collectors.joining());
    }

    private static String with(String conninfo, String option) {
        return conninfo.isEmpty() || conninfo.contains(option) ? conninfo : conninfo + option;
    }

    /** Returns the upstream node that the given configuration text names, if any. */
    public static Optional<NodeId> upstreamIn(String text) {
        return Stream.of(NAMED.matcher(text))
                .filter(Matcher::find)
                .map(found -> found.group(1))
                .filter(NodeId::isValid)
                .map(NodeId::new)
                .findFirst();
    }

    /**
     * Returns the connection string for the upstream. Both sides detect a broken connection within about five seconds.
     * The empty options would otherwise be taken from the environment (PGPASSWORD, PGHOSTADDR) of an
     * operator who starts the server manually.
     *
     * <p>With channel binding, the server uses the password verifier to prove that it is the peer of this TLS
     * connection. Certificates are therefore not validated, so neither an expiry date nor a host name can break
     * replication. The certificate options name a missing file, because files in the server user's
     * {@code ~/.postgresql} would otherwise enable validation. Only a source can have other options.
     *
     * @param version the major version of PostgreSQL that reads the string
     */
    public static String conninfo(String applicationName, Upstream upstream, Path passwords, int version) {
        return conninfo(applicationName, upstream, passwords, version, OPTIONS);
    }

    /**
     * Returns the connection string for a program run by {@code PostgresPrograms}, which takes its startup options from
     * {@code PGOPTIONS}.
     */
    public static String programConninfo(String applicationName, Upstream upstream, Path passwords, int version) {
        return conninfo(applicationName, upstream, passwords, version, "");
    }

    private static String conninfo(
            String applicationName, Upstream upstream, Path passwords, int version, String options) {
        SourceLogin login = upstream.login();
        String none = quoted(passwords.resolveSibling(NO_FILE).toString());
        return withKnownAddresses("host=" + quoted(upstream.host())
                + " port=" + upstream.port()
                + " user=" + REPLICATION_ROLE
                + " application_name=" + quoted(applicationName)
                + " passfile=" + quoted(passwords.toString())
                + " password=''" + options + " hostaddr=''"
                + " connect_timeout=3 gssencmode=disable"
                + " sslmode=" + upstream.sslMode() + " channel_binding=" + upstream.channelBinding()
                + " sslcert="
                + (login.certificate().isEmpty()
                        ? none
                        : quoted(login.certificate()) + " sslkey=" + quoted(login.key()))
                + " sslrootcert=" + (login.verifies() ? quoted(login.rootCertificate()) : none)
                + (upstream.isSource() && login.refusesClearText() && version >= FIRST_WITH_REQUIRE_AUTH
                        ? " require_auth=!password"
                        : "")
                + " keepalives=1 keepalives_idle=2 keepalives_interval=1 keepalives_count=3 tcp_user_timeout=5000");
    }

    /** Gives libpq the addresses that the agent has resolved, because its own lookup cannot be interrupted while a name server is silent. */
    private static String withKnownAddresses(String conninfo) {
        Matcher hosts = HOSTS.matcher(conninfo);
        if (!hosts.lookingAt() || HostName.isLiteral(hosts.group(1))) {
            return conninfo;
        }
        List<String> known = HostName.of(hosts.group(1)).knownAsText();
        if (known.isEmpty()
                || Set.copyOf(known).equals(Set.copyOf(List.of(hosts.group(3).split(",", -1))))) {
            return conninfo;
        }
        return "host=" + quoted(String.join(",", Collections.nCopies(known.size(), hosts.group(1)))) + hosts.group(2)
                + quoted(String.join(",", known)) + conninfo.substring(hosts.end());
    }

    /** Returns the line for {@link #DEMOTION_SETTING}, or an empty string if no demotion is recorded. */
    public static String demotion(StandbyCluster standby) {
        return standby.demotedAt()
                .map(end -> ConfigText.setting(
                        DEMOTION_SETTING,
                        end.timeline() + " " + end.lsn() + " "
                                + String.join(",", standby.source().hosts())))
                .orElse("");
    }

    public static boolean requiresTls(String conninfo) {
        return conninfo.contains(TLS_REQUIRED);
    }

    /**
     * Returns the name of the node's replication slot. Slot names cannot contain hyphens and node names cannot contain
     * underscores, so two nodes never share a slot. The number of moves precedes the node name, which cannot begin with a digit.
     */
    public static String slotOf(NodeId node, MoveCounts moves) {
        return SLOT_PREFIX
                + (moves.of(node) == 0 ? "" : moves.of(node) + "_")
                + node.name().replace('-', '_').toLowerCase(Locale.ROOT);
    }

    /** Returns true if the node uses this slot, or has used it before a move. */
    public static boolean isSlotOf(NodeId node, String slot) {
        return slot.replaceFirst("^" + SLOT_PREFIX + "[0-9]+_", SLOT_PREFIX).equals(slotOf(node, MoveCounts.NONE));
    }

    public static boolean isOurSlot(String name) {
        return name.startsWith(SLOT_PREFIX);
    }

    private static String quoted(String value) {
        return "'" + value.replace("\\", "\\\\").replace("'", "\\'") + "'";
    }
}
