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
 * private socket), the server's operating system user and the other nodes can connect. In the open form, the user's rules follow. None of Quorate's rules
 * uses {@code trust} authentication.
 */
public final class HbaText {
    /** The custom parameter that shows whether the server accepts client connections. */
    public static final String ADMISSION_SETTING = "quorate.admits_clients";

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

    /** The user's file on a new node of a standby cluster, until the agent has read the rules of the source. */
    static final String AWAITING_SOURCE =
            "# Clients are rejected until the agent has copied the source's rules here, or you add your own.\n";

    static final SealedText FROM_SOURCE =
            new SealedText("# Copied from the source of this standby cluster. You may edit this file.");

    private static final String NO_USER_LINES_YET =
            "# The other nodes have node-specific rules here. Clients are rejected until this node also has them.\n";

    /** The text used instead of {@link #DEFAULT_USER_LINES} when the cluster-wide rules contain {@link #REJECT_ALL_RULES}. */
    private static final String CLOSED_USER_LINES =
            "# The lines of all nodes say who may connect, and refuse everybody else: see 'clusterctl settings show'.\n";

    /** The rules of a new Debian server for the socket: every operating system user may use the role of that name. */
    private static final String DEFAULT_LOCAL_LINES = "local all all peer\nlocal replication all peer\n";

    /**
     * The pg_hba.conf for the data directory itself, which may be detached from Quorate later. It allows the owner to
     * connect locally.
     */
    public static final String DEFAULT_LINES = DEFAULT_LOCAL_LINES + DEFAULT_USER_LINES;

    static final List<String> CLOSED =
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

    /** Determines which rules apply to connections through a Unix-domain socket while the server accepts clients. */
    enum Sockets {
        /** The server has only its private socket, and the user's {@code local} rules have no effect. */
        PRIVATE,
        /** The user's rules apply to all roles except the superuser and Quorate's own. */
        PUBLIC,
        /** The user's rules apply to the superuser too, so the agent logs in with its own role. */
        PUBLIC_WITH_SUPERUSER
    }

    /** Returns the rules that admit only the agent, the server's operating system user and the other nodes. */
    static String closed(String superuser) {
        return ownRoles() + peerRules(superuser);
    }

    /**
     * Returns the rules that match every connection of Quorate's own roles, so that no later rule can admit them.
     * PostgreSQL does not distinguish between socket directories, so only the user name map protects the agent's role.
     *
     * <p>Nodes may also connect without TLS. Otherwise a node with an older agent or without a certificate could not
     * replicate, and no node could while {@code ssl} is off. The connecting node requires TLS whenever it is known to be
     * available, and no password is ever sent.
     */
    private static String ownRoles() {
        String replication = UpstreamConfig.REPLICATION_ROLE;
        return "# Written by Quorate. Changes are overwritten.\n"
                + peerRules(ServerSessions.AGENT_ROLE)
                + "local all " + replication + " reject\n"
                + "local replication " + replication + " reject\n"
                + "host all " + ServerSessions.AGENT_ROLE + " all reject\n"
                + "host replication " + ServerSessions.AGENT_ROLE + " all reject\n"
                + "host replication " + replication + " all scram-sha-256\n"
                + "host " + UpstreamConfig.DATABASE + " " + replication + " all scram-sha-256\n"
                + "host all " + replication + " all reject\n";
    }

    private static String peerRules(String role) {
        String rest = " \"" + RawText.of(role) + "\" peer map=" + MAP + "\n";
        return "local all" + rest + "local replication" + rest;
    }

    /**
     * Returns the complete pg_hba.conf that accepts clients. The result is raw text, like the rules.
     *
     * @param sharedLines the cluster-wide rules; they precede the user's rules, and the first matching rule applies
     * @param userLines the user's rules; see {@link #areUserLinesUsed}
     */
    static String open(String superuser, Sockets sockets, String sharedLines, String userLines) {
        return ownRoles()
                + beforeUserLines(superuser, sockets, sharedLines)
                + userLines
                + (userLines.isEmpty() || userLines.endsWith("\n") ? "" : "\n")
                + (sockets != Sockets.PRIVATE && userLines.equals(DEFAULT_USER_LINES) ? DEFAULT_LOCAL_LINES : "")
                // The blank line ends a preceding line continuation.
                + (sockets == Sockets.PUBLIC_WITH_SUPERUSER ? "\n" + peerRules(superuser) : "");
    }

    private static String beforeUserLines(String superuser, Sockets sockets, String sharedLines) {
        String before = switch (sockets) {
            case PRIVATE -> peerRules(superuser) + "local all all reject\nlocal replication all reject\n";
            case PUBLIC -> peerRules(superuser);
            case PUBLIC_WITH_SUPERUSER -> "";
        };
        return before + (sharedLines.isEmpty() ? "" : "# Cluster-wide rules.\n" + sharedLines) + BEFORE_USER_LINES;
    }

    /**
     * Returns false if the user's file must be omitted: it has the default rules although the cluster has adopted its
     * own, or none of its rules could match. Complete cluster-wide rules also replace an unedited copy of a source's.
     *
     * @param hasLocalRules true if the file has {@code local} rules and the server has a socket for them
     */
    static boolean areUserLinesUsed(String sharedLines, String userLines, boolean hasLocalRules) {
        return !(areAdopted(sharedLines) && isUneditedDefault(userLines))
                && ((hasLocalRules && !FROM_SOURCE.isIntact(userLines))
                        || !ConfigText.lines(sharedLines).containsAll(CLOSED));
    }

    /** Returns the rules of {@link #open} for a server without the agent and its user name map. */
    static String standalone(String superuser, Sockets sockets, String sharedLines, String userLines) {
        if (sharedLines.isEmpty() && isUneditedDefault(userLines)) {
            return DEFAULT_LINES;
        }
        return standaloneRoles()
                + beforeUserLines(superuser, sockets, sharedLines).replace(" peer map=" + MAP + "\n", " peer\n")
                + userLines;
    }

    /** Returns the rules that keep a user's {@code trust} rule from admitting Quorate's roles, which a copy still has. */
    public static String standaloneRoles() {
        return ownRoles().replaceFirst("#.*\n", "").replace(" peer map=" + MAP, " reject");
    }

    public static boolean areFromSource(String userLines) {
        return userLines.startsWith(AWAITING_SOURCE) || userLines.startsWith(FROM_SOURCE.comment());
    }

    static boolean isUneditedDefault(String userLines) {
        return userLines.equals(DEFAULT_USER_LINES) || userLines.equals(DEFAULT_LINES);
    }

    /** Returns true if the cluster-wide rules come from an adopted server. */
    static boolean areAdopted(String sharedLines) {
        List<String> shared = ConfigText.lines(sharedLines);
        return shared.containsAll(CLOSED) || shared.contains(PER_NODE_RULES_MARKER + "\n");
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
