package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.LegacyText;
import java.util.List;
import java.util.stream.Stream;

/**
 * The texts of {@code pg_hba.conf} and {@code pg_ident.conf}. Closed, only the agent (over the private socket) and the other
 * nodes get in; open, the user's lines follow. No line of Quorate's trusts anybody.
 */
public final class HbaText {
    /** Shows in a session whether clients are admitted. */
    static final String ADMISSION_SETTING = "quorate.admits_clients";

    /** What the user's file begins with where nothing else is known: any role, from anywhere, with its password. Nobody has written it. */
    static final String DEFAULT_USER_LINES = """
            # Who may connect while this node serves clients (pg_hba.conf's syntax). Yours to change.
            host all all all scram-sha-256
            """;

    /** Behind these no line for clients counts. They end those of a server that was there before Quorate, which let in nobody else. */
    public static final List<String> CLOSING = List.of("host all all all reject", "host replication all all reject");

    /** Among the lines of all nodes it says that each node has others of its own, which cannot be the same everywhere. No client has that address. */
    public static final String EACH_ITS_OWN = "host all all 255.255.255.255/32 reject";

    private static final String NO_USER_LINES_YET =
            "# The other nodes have lines of their own here. Nobody gets in until this node has them, too.\n";

    /** In the place of {@link #DEFAULT_USER_LINES} where those are among the lines of all nodes. */
    private static final String CLOSED_USER_LINES =
            "# The lines of all nodes say who may connect, and refuse everybody else: see 'clusterctl settings show'.\n";

    /** For the data directory itself, which may be given back one day: its owner gets in where it runs. */
    public static final String DEFAULT_LINES = "local all all peer\n" + DEFAULT_USER_LINES;

    private static final List<String> CLOSED =
            CLOSING.stream().map(line -> line + "\n").toList();

    private static final String MAP = IdentLine.OWN_MAP;

    private static final String BEFORE_USER_LINES = LegacyText.HBA_USER_RULES_MARKER;

    /** Whoever has not been let in before this is refused, whatever follows. The blank line ends one that was to go on. */
    private static final String DEAD_END = """

            local all all reject
            local replication all reject
            host all all all reject
            host replication all all reject
            """;

    private HbaText() {}

    /** @param sharedLines those that are the same on all nodes */
    static String newUserLines(List<String> sharedLines) {
        if (sharedLines.containsAll(CLOSING)) {
            return CLOSED_USER_LINES;
        }
        return sharedLines.contains(EACH_ITS_OWN) ? NO_USER_LINES_YET : DEFAULT_USER_LINES;
    }

    /**
     * Nodes are let in without TLS, too: one whose agent is older, or has no certificate, could not follow otherwise, and neither could anybody while
     * somebody has switched {@code ssl} off. Who connects demands TLS where it is known to be there, and no password is ever sent.
     */
    static String closed() {
        return "# Written by Quorate, and not kept.\n"
                + "local all all peer map=" + MAP + "\n"
                + "local replication all peer map=" + MAP + "\n"
                + "host all " + ServerSessions.AGENT_ROLE + " all reject\n"
                + "host replication " + ServerSessions.AGENT_ROLE + " all reject\n"
                + "host replication " + UpstreamConfig.REPLICATION_ROLE + " all scram-sha-256\n"
                + "host " + UpstreamConfig.DATABASE + " " + UpstreamConfig.REPLICATION_ROLE + " all scram-sha-256\n";
    }

    /**
     * The whole text, raw as both parts of it are.
     *
     * @param sharedLines those that are the same on all nodes: the first line that fits a client counts
     */
    static String open(String sharedLines, String userLines) {
        List<String> shared = ConfigText.lines(sharedLines);
        boolean isNobodys = shared.contains(EACH_ITS_OWN + "\n") && userLines.equals(DEFAULT_USER_LINES);
        String counting = shared.containsAll(CLOSED) || isNobodys ? "" : userLines;
        return closed()
                + (sharedLines.isEmpty() ? "" : "# The same on all nodes.\n" + sharedLines)
                + BEFORE_USER_LINES
                + counting
                + (counting.isEmpty() || counting.endsWith("\n") ? "" : "\n");
    }

    /** How many lines of an open text come before the user's first; all of another one's. */
    static int linesBeforeUsers(String text) {
        int users = text.indexOf("\n" + BEFORE_USER_LINES);
        return ConfigText.lines(users < 0 ? text : text.substring(0, users + 1 + BEFORE_USER_LINES.length()))
                .size();
    }

    /** The same, with lines behind it that are read and can let nobody in. */
    public static String withDead(String text, List<String> lines) {
        return text + DEAD_END + RawText.of(String.join("\n", lines)) + "\n";
    }

    /** @param sharedLines those that are the same on all nodes */
    static String ident(List<String> osUsers, String superuser, String sharedLines) {
        StringBuilder text = new StringBuilder("# Written by Quorate, and not kept.\n");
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
