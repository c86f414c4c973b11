package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.LegacyText;
import java.util.List;
import java.util.stream.Stream;

/**
 * Builds the content of {@code pg_hba.conf} and {@code pg_ident.conf}. In the closed form, only the agent (over the
 * private socket) and the other nodes can connect. In the open form, the user's rules follow. None of Quorate's rules
 * uses {@code trust} authentication.
 */
public final class HbaText {
    /** The custom parameter that shows whether the server accepts client connections. */
    static final String ADMISSION_SETTING = "quorate.admits_clients";

    /**
     * The initial content of the user's pg_hba.conf file if no other rules are known: any role may connect from any
     * address with its password. This exact text means that the user has not edited the file.
     */
    static final String DEFAULT_USER_LINES = """
            # Who may connect while this node serves clients (pg_hba.conf's syntax). Yours to change.
            host all all all scram-sha-256
            """;

    /**
     * The rules that reject all remaining connections, so that later rules have no effect. They terminate the rules of
     * an adopted server, which accepted no other clients.
     */
    public static final List<String> REJECT_ALL_RULES =
            List.of("host all all all reject", "host replication all all reject");

    /**
     * A marker among the cluster-wide rules. It means that each node has additional rules of its own, which cannot be
     * the same on all nodes. No client has this address.
     */
    public static final String PER_NODE_RULES_MARKER = "host all all 255.255.255.255/32 reject";

    private static final String NO_USER_LINES_YET =
            "# The other nodes have node-specific rules here. Clients are rejected until this node also has them.\n";

    /** The text used instead of {@link #DEFAULT_USER_LINES} when the cluster-wide rules contain {@link #REJECT_ALL_RULES}. */
    private static final String CLOSED_USER_LINES =
            "# The lines of all nodes say who may connect, and refuse everybody else: see 'clusterctl settings show'.\n";

    /**
     * The pg_hba.conf for the data directory itself, which may be detached from Quorate later. It allows the owner to
     * connect locally.
     */
    public static final String DEFAULT_LINES = "local all all peer\n" + DEFAULT_USER_LINES;

    private static final List<String> CLOSED =
            REJECT_ALL_RULES.stream().map(line -> line + "\n").toList();

    private static final String MAP = IdentLine.OWN_MAP;

    private static final String BEFORE_USER_LINES = LegacyText.HBA_USER_RULES_MARKER;

    /**
     * The rules that reject every connection not matched earlier, whatever follows them. The blank line ends a
     * preceding line continuation.
     */
    private static final String REJECT_ALL_TEXT = """

            local all all reject
            local replication all reject
            host all all all reject
            host replication all all reject
            """;

    private HbaText() {}

    /**
     * Returns the initial content of the user's pg_hba.conf file.
     *
     * @param sharedLines the cluster-wide rules
     */
    static String newUserLines(List<String> sharedLines) {
        if (sharedLines.containsAll(REJECT_ALL_RULES)) {
            return CLOSED_USER_LINES;
        }
        return sharedLines.contains(PER_NODE_RULES_MARKER) ? NO_USER_LINES_YET : DEFAULT_USER_LINES;
    }

    /**
     * Returns the rules that admit only the agent and the other nodes. Nodes may also connect without TLS. Otherwise a
     * node with an older agent or without a certificate could not replicate, and no node could while {@code ssl} is
     * off. The connecting node requires TLS whenever it is known to be available, and no password is ever sent.
     */
    static String closed() {
        return "# Written by Quorate. Changes are overwritten.\n"
                + "local all all peer map=" + MAP + "\n"
                + "local replication all peer map=" + MAP + "\n"
                + "host all " + ServerSessions.AGENT_ROLE + " all reject\n"
                + "host replication " + ServerSessions.AGENT_ROLE + " all reject\n"
                + "host replication " + UpstreamConfig.REPLICATION_ROLE + " all scram-sha-256\n"
                + "host " + UpstreamConfig.DATABASE + " " + UpstreamConfig.REPLICATION_ROLE + " all scram-sha-256\n";
    }

    /**
     * Returns the complete pg_hba.conf that accepts clients. The result is raw text, like both arguments.
     *
     * @param sharedLines the cluster-wide rules; they precede the user's rules, and the first matching rule applies
     */
    static String open(String sharedLines, String userLines) {
        List<String> shared = ConfigText.lines(sharedLines);
        boolean isUneditedDefault =
                shared.contains(PER_NODE_RULES_MARKER + "\n") && userLines.equals(DEFAULT_USER_LINES);
        String effectiveUserLines = shared.containsAll(CLOSED) || isUneditedDefault ? "" : userLines;
        return closed()
                + (sharedLines.isEmpty() ? "" : "# Cluster-wide rules.\n" + sharedLines)
                + BEFORE_USER_LINES
                + effectiveUserLines
                + (effectiveUserLines.isEmpty() || effectiveUserLines.endsWith("\n") ? "" : "\n");
    }

    /**
     * Returns the number of lines before the user's first rule, or the total number of lines if the text has no user
     * section.
     */
    static int linesBeforeUsers(String text) {
        int users = text.indexOf("\n" + BEFORE_USER_LINES);
        return ConfigText.lines(users < 0 ? text : text.substring(0, users + 1 + BEFORE_USER_LINES.length()))
                .size();
    }

    /**
     * Appends rules that PostgreSQL parses but that can never match, because they follow rules that reject everything.
     */
    public static String withUnreachableRules(String text, List<String> lines) {
        return text + REJECT_ALL_TEXT + RawText.of(String.join("\n", lines)) + "\n";
    }

    /**
     * Returns the content of pg_ident.conf: the agent's own map, followed by the cluster-wide mappings.
     *
     * @param sharedLines the cluster-wide mappings
     */
    static String ident(List<String> osUsers, String superuser, String sharedLines) {
        StringBuilder text = new StringBuilder("# Written by Quorate. Changes are overwritten.\n");
        Stream.of(superuser, ServerSessions.AGENT_ROLE)
                .distinct()
                .forEach(role -> osUsers.forEach(user -> text.append(MAP + " \"")
                        .append(user)
                        .append("\" \"")
                        .append(role)
                        .append("\"\n")));
        return text.append(sharedLines).toString();
    }

    static String admission(boolean isOpen) {
        return ConfigText.setting(ADMISSION_SETTING, isOpen ? "on" : "off");
    }
}
