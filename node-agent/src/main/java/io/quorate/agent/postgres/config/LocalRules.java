package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.common.HbaTokens;
import java.util.List;

/**
 * Determines whether the user's {@code local} rules decide who may log in as the superuser. Quorate's rule for that
 * role is plain peer authentication, as on a Debian server. It must give way to a rule that, for example, maps root to
 * the superuser or asks for its password.
 */
final class LocalRules {
    private static final String ALL = "all";
    private static final String REPLICATION = "replication";

    /** The server's usual operating system user. For a superuser of another name, peer authentication admits another. */
    private static final String SERVER_USER = "postgres";

    /** The position of the authentication method, which follows the type, the databases and the roles. */
    private static final int METHOD = 3;

    private final List<List<String>> rules;

    /** Selects the {@code local} rules from lines in the order in which PostgreSQL reads them. */
    LocalRules(List<HbaLines.Line> lines) {
        this.rules = lines.stream()
                .filter(HbaLines.Line::isLocalRule)
                .map(line -> HbaTokens.fields(line.text()))
                .filter(fields -> fields.size() > METHOD)
                .toList();
    }

    boolean isEmpty() {
        return rules.isEmpty();
    }

    /** Returns the rules that accept a client without any authentication. */
    List<String> trusting() {
        return rules.stream()
                .filter(rule -> rule.get(METHOD).equals("trust"))
                .map(rule -> RawText.readable(String.join(" ", rule)))
                .toList();
    }

    /**
     * Returns true if a rule other than plain peer authentication may be the first to match the superuser.
     *
     * @param areComplete true for the rules of an adopted server, before which no other rule stood. Otherwise only the
     *     rules that name the superuser count.
     */
    boolean overrideSuperuser(String superuser, boolean areComplete) {
        String name = RawText.of(superuser);
        return override(ALL, name, areComplete) || override(REPLICATION, name, areComplete);
    }

    /** Examines the rules for one kind of connection, given as the keyword that matches all connections of that kind. */
    private boolean override(String kind, String superuser, boolean areComplete) {
        for (List<String> rule : rules) {
            List<String> databases = HbaTokens.tokens(rule.get(1));
            List<String> roles = HbaTokens.tokens(rule.get(2));
            boolean isOfKind = kind.equals(REPLICATION)
                    ? databases.contains(REPLICATION)
                    : !databases.equals(List.of(REPLICATION));
            boolean isCertain = roles.stream().map(HbaTokens::unquoted).anyMatch(superuser::equals)
                    || (areComplete && roles.contains(ALL));
            boolean isPossible = areComplete && roles.stream().anyMatch(role -> role.matches("\\+.*|\"?/.*"));
            if (isOfKind && (isCertain || isPossible)) {
                if (!rule.subList(METHOD, rule.size()).equals(List.of("peer")) || !superuser.equals(SERVER_USER)) {
                    return true;
                }
                if (isCertain && databases.contains(kind)) {
                    return false;
                }
            }
        }
        return false;
    }
}
