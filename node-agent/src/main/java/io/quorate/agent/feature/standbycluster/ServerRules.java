package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.host.HbaRule;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The pg_hba.conf rules of a server for its clients. They exclude Quorate's roles and the superuser on the socket, for which
 * each node has fixed rules. They come from {@code pg_hba_file_rules}, because the replication role cannot read files outside
 * the data directory.
 */
record ServerRules(List<HbaRule> rules) {
    /** Selects no option that can contain a password. */
    private static final String QUERY = """
            SELECT type, array_to_string(database, chr(10)), array_to_string(user_name, chr(10)), concat_ws('/', address, netmask), auth_method,
                (SELECT string_agg(o, chr(10)) FROM unnest(options) o WHERE o ~ '^(map|clientcert)=')
            FROM pg_hba_file_rules() WITH ORDINALITY ORDER BY ordinality""";

    /** Finds the names that look like keywords in that view, which omits quotes. */
    private static final String AMBIGUOUS = """
            SELECT rolname FROM pg_roles WHERE rolname ~ '^(all$|[+])'
            UNION SELECT datname FROM pg_database WHERE datname ~ '^(all|replication|same(user|role|group))$'""";

    /** The methods that need no other options. Of the others, the view omits some, such as {@code ldapscheme}. */
    private static final Set<String> COPIED_METHODS =
            Set.of("reject", "trust", "scram-sha-256", "md5", "password", "peer", "ident", "cert");

    private static final List<String> BY_STRENGTH = List.of("password", "md5", "scram-sha-256");

    /** Reads the rules. Returns empty while a Quorate node rejects all clients, which is temporary. */
    static Optional<ServerRules> read(ServerSession server, String superuser) throws SQLException, OperationFailed {
        if (!server.isTrue("SELECT has_function_privilege('pg_hba_file_rules()', 'EXECUTE')")) {
            throw new OperationFailed(
                    "a privilege is missing; in the source's database postgres, run GRANT EXECUTE ON FUNCTION pg_hba_file_rules() TO "
                            + UpstreamConfig.REPLICATION_ROLE);
        }
        boolean hasTls = server.text("SHOW ssl").equals("on");
        List<String> lines = new ArrayList<>();
        for (List<Optional<String>> row : server.rows(QUERY)) {
            String type = row.get(0)
                    .orElseThrow(() -> new OperationFailed("pg_hba.conf has an invalid line, so it is not in effect"));
            List<String> roles = row.get(2)
                    .orElse("")
                    .lines()
                    .filter(role -> !role.equals(UpstreamConfig.REPLICATION_ROLE)
                            && !role.equals(ServerSessions.AGENT_ROLE)
                            && !(type.equals("local") && role.equals(superuser)))
                    .map(ServerRules::quoted)
                    .toList();
            // The rules of a server without TLS must keep their effect on a server that has it.
            if (!roles.isEmpty() && (hasTls || !type.equals("hostssl"))) {
                lines.add(new HbaRule(
                                !hasTls && type.equals("hostnossl") ? "host" : type,
                                tokens(row.get(1)),
                                roles,
                                row.get(3).orElse(""),
                                row.get(4).orElse("reject"),
                                tokens(row.get(5)))
                        .text());
            }
        }
        Optional<String> admission = server.row("SELECT current_setting(?, true)", HbaText.ADMISSION_SETTING)
                .get(0);
        return admission.filter(value -> !value.equals("on") || lines.isEmpty()).isPresent()
                ? Optional.empty()
                : Optional.of(of(lines));
    }

    static ServerRules of(List<String> lines) {
        return new ServerRules(HbaRule.reachable(lines).stream()
                .flatMap(line -> HbaRule.parse(line).stream())
                .toList());
    }

    private static List<String> tokens(Optional<String> lines) {
        return lines.orElse("").lines().map(ServerRules::quoted).toList();
    }

    /** Quotes a name. A plus sign stays outside the quotes, where it means the members of a role. */
    private static String quoted(String name) {
        int start = name.startsWith("+") ? 1 : 0;
        return name.matches("[\\w+=.-]+")
                ? name
                : name.substring(0, start) + '"' + name.substring(start).replace("\"", "\"\"") + '"';
    }

    /**
     * Returns rules that admit no other clients on this host. A rule that cannot be copied rejects its clients, because they
     * would otherwise reach a later one.
     *
     * @param server the server that has these rules
     */
    List<String> copy(ServerSession server) throws SQLException, OperationFailed {
        List<String> ambiguous = SourceCheck.column(server, AMBIGUOUS);
        if (!ambiguous.isEmpty()) {
            throw new OperationFailed(
                    "pg_hba_file_rules does not distinguish the names " + ambiguous + " from keywords");
        }
        if (rules.stream().anyMatch(rule -> rule.address().equals("samenet"))) {
            throw new OperationFailed("the address samenet may mean another network on this host");
        }
        return rules.stream()
                // Replication without a password would allow any client to impersonate a standby.
                .filter(rule ->
                        !(rule.method().equals("trust") && rule.databases().contains("replication")))
                .map(rule -> COPIED_METHODS.contains(rule.method())
                        ? rule.text()
                        : new HbaRule(rule.type(), rule.databases(), rule.roles(), rule.address(), "reject", List.of())
                                        .text()
                                + " # On the source: " + rule.method())
                .toList();
    }

    /** Returns the rules that may admit a client that the other server rejects, or of which it demands more. */
    List<HbaRule> widerThan(ServerRules other) {
        return IntStream.range(0, rules.size())
                .filter(i -> !rules.get(i).rejects()
                        && parts(rules.get(i)).anyMatch(part -> !other.admits(part, rules.subList(0, i))))
                .mapToObj(rules::get)
                .toList();
    }

    /** Splits a rule, because the other server may admit its clients with several rules. */
    private static Stream<HbaRule> parts(HbaRule rule) {
        List<String> addresses = rule.address().equals("all") && !rule.type().equals("local")
                ? List.of("0.0.0.0/0", "::/0")
                : List.of(rule.address());
        return addresses.stream()
                .flatMap(address -> rule.databases().stream()
                        .flatMap(database -> rule.roles().stream()
                                .map(role -> new HbaRule(
                                        rule.type(),
                                        List.of(database),
                                        List.of(role),
                                        address,
                                        rule.method(),
                                        rule.options()))));
    }

    /** Returns true if these rules certainly admit every client that passes the earlier rules and then the given one. */
    private boolean admits(HbaRule given, List<HbaRule> earlier) {
        if (earlier.stream().anyMatch(rule -> rule.covers(given))) {
            return true;
        }
        for (HbaRule own : rules) {
            if (own.mayOverlap(given) && earlier.stream().noneMatch(rule -> rule.covers(own))) {
                if (!isAsStrict(given, own)) {
                    return false;
                }
                if (own.covers(given)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isAsStrict(HbaRule rule, HbaRule other) {
        boolean isStronger = other.method().equals("trust")
                || (BY_STRENGTH.contains(other.method())
                        && BY_STRENGTH.indexOf(rule.method()) > BY_STRENGTH.indexOf(other.method()));
        return (isStronger || rule.method().equals(other.method()))
                && rule.options().containsAll(other.options());
    }
}
