package io.quorate.agent.postgres.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A pg_ident.conf mapping for clients. One invalid line makes PostgreSQL ignore the whole file at startup, which would
 * lock out the agent. Only syntax that every PostgreSQL version parses identically is therefore accepted.
 *
 * @param map the map name, by which pg_hba.conf rules refer to the mapping
 * @param systemUser the external user name, or a regular expression if it starts with a slash
 * @param databaseUser the role that the external user may log in as
 */
public record IdentLine(String map, String systemUser, String databaseUser) {
    /** The name of the agent's own map. */
    public static final String OWN_MAP = "quorate";

    /**
     * Matches one token. A token that contains a comma, a space or a number sign must be quoted. A leading at sign
     * would refer to a file.
     */
    private static final String TOKEN = "(\"[^\"@][^\"]*\"|[^\\s\",#@][^\\s\",#]*)";

    private static final Pattern FORM = Pattern.compile(TOKEN + "\\s+" + TOKEN + "\\s+" + TOKEN);
    private static final Set<String> INCLUDE_DIRECTIVES = Set.of("include", "include_dir", "include_if_exists");
    /** The maximum token length. PostgreSQL 15 and earlier ignore longer tokens. */
    private static final int MAX_TOKEN_LENGTH = 255;

    /** Parses a line. Returns empty if it is not a valid mapping. */
    public static Optional<IdentLine> parse(String line) {
        Matcher matcher = FORM.matcher(line.strip());
        if (!matcher.matches() || line.strip().endsWith("\\")) {
            return Optional.empty();
        }
        IdentLine parsed = new IdentLine(token(matcher, 1), token(matcher, 2), token(matcher, 3));
        boolean isTooLong = parsed.tokens().anyMatch(token -> token.length() > MAX_TOKEN_LENGTH);
        return isTooLong || INCLUDE_DIRECTIVES.contains(parsed.map) ? Optional.empty() : Optional.of(parsed);
    }

    private static String token(Matcher matcher, int group) {
        return matcher.group(group).replace("\"", "");
    }

    private Stream<String> tokens() {
        return Stream.of(map, systemUser, databaseUser);
    }

    /** Returns the regular expressions in this mapping. One for the database user is supported since PostgreSQL 16. */
    public List<String> expressions() {
        return Stream.of(systemUser, databaseUser)
                .filter(token -> token.startsWith("/"))
                .map(word -> word.substring(1))
                .toList();
    }
}
