package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** How this node connects to another one, in libpq's and in PostgreSQL's words. No password is in any of them. */
public final class UpstreamConfig {
    /** The role that nodes use among themselves. */
    public static final String REPLICATION_ROLE = "quorate_replication";

    /** The database that pg_rewind and the agents connect to. */
    public static final String DATABASE = "postgres";

    /** Shows in a session which node the server was told to stream from. */
    public static final String UPSTREAM_SETTING = "quorate.upstream";

    private static final String SLOT_PREFIX = "quorate_";

    private static final String TLS_DEMANDED = " sslmode=require channel_binding=require";

    /** Never made. */
    private static final String NO_FILE = "no-certificate";

    private static final Pattern NAMED = Pattern.compile("(?m)^" + Pattern.quote(UPSTREAM_SETTING) + " = '([^']+)'$");

    private UpstreamConfig() {}

    public static String none() {
        return ConfigText.setting("primary_conninfo", "")
                + ConfigText.setting("primary_slot_name", "")
                + ConfigText.setting(UPSTREAM_SETTING, "");
    }

    /** @param applicationName what the upstream may wait for, or a copy's */
    public static String streaming(NodeId node, String applicationName, Upstream upstream, Path passwords) {
        return ConfigText.setting("primary_conninfo", conninfo(applicationName, upstream, passwords))
                + ConfigText.setting("primary_slot_name", slotOf(node))
                + ConfigText.setting(UPSTREAM_SETTING, upstream.node().name());
    }

    /** The node that such a text names. */
    public static Optional<NodeId> upstreamIn(String text) {
        return Stream.of(NAMED.matcher(text))
                .filter(Matcher::find)
                .map(found -> found.group(1))
                .filter(NodeId::isValid)
                .map(NodeId::new)
                .findFirst();
    }

    /**
     * A broken connection is noticed within about five seconds at either end. What is empty would otherwise come from the environment
     * (PGPASSWORD, PGOPTIONS, PGHOSTADDR) of whoever starts the server by hand.
     *
     * <p>Channel binding has the server prove by the password's verifier that it is at the other end of this very TLS connection. So no
     * certificate is judged: neither its date nor its names can end replication. Files of the server's user below {@code ~/.postgresql} would have
     * it judged all the same.
     */
    public static String conninfo(String applicationName, Upstream upstream, Path passwords) {
        return conninfo(applicationName, upstream, passwords, " options=''");
    }

    /** Returns the same for a program of {@code PostgresPrograms}, which takes its startup options from {@code PGOPTIONS}. */
    public static String conninfoOfProgram(String applicationName, Upstream upstream, Path passwords) {
        return conninfo(applicationName, upstream, passwords, "");
    }

    private static String conninfo(String applicationName, Upstream upstream, Path passwords, String options) {
        String none = quoted(passwords.resolveSibling(NO_FILE).toString());
        return "host=" + quoted(upstream.host())
                + " port=" + upstream.port()
                + " user=" + REPLICATION_ROLE
                + " application_name=" + quoted(applicationName)
                + " passfile=" + quoted(passwords.toString())
                + " password=''" + options + " hostaddr=''"
                + " connect_timeout=3 gssencmode=disable"
                + (upstream.takesTls() ? TLS_DEMANDED : " sslmode=prefer channel_binding=prefer")
                + " sslcert=" + none + " sslrootcert=" + none
                + " keepalives=1 keepalives_idle=2 keepalives_interval=1 keepalives_count=3 tcp_user_timeout=5000";
    }

    public static boolean demandsTls(String conninfo) {
        return conninfo.contains(TLS_DEMANDED);
    }

    /** Slot names allow no hyphen; node names allow no underscore, so two nodes never share a slot. */
    public static String slotOf(NodeId node) {
        return SLOT_PREFIX + node.name().replace('-', '_').toLowerCase(Locale.ROOT);
    }

    public static boolean isOurSlot(String name) {
        return name.startsWith(SLOT_PREFIX);
    }

    private static String quoted(String value) {
        return "'" + value.replace("\\", "\\\\").replace("'", "\\'") + "'";
    }
}
