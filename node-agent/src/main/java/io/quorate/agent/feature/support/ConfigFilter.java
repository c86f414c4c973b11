package io.quorate.agent.feature.support;

import io.quorate.common.HbaTokens;
import io.quorate.common.LikelySecrets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Redacts PostgreSQL's configuration. Comments are never copied, and each omitted value is also removed from free text
 * that is filtered afterwards.
 */
record ConfigFilter(WordFilter words) {
    /** Matches the parameters whose values are names, addresses, paths or schedules, and never commands or logins. */
    private static final Pattern HARMLESS_NAME =
            Pattern.compile("cluster_name|listen_addresses|data_directory|(hba|ident)_file"
                    + "|unix_socket_directories|synchronous_standby_names|synchronized_standby_slots|primary_slot_name"
                    + "|(shared|session|local)_preload_libraries|(log_)?timezone|datestyle|default_text_search_config"
                    + "|lc_(messages|monetary|numeric|time)|log_(destination|directory|filename)|ssl_(cert|key|ca|crl)_file"
                    + "|include(_dir|_if_exists)?|quorate\\.(epoch|upstream|reload|settings_version)"
                    + "|backup\\.(stanza|repository|config|full|incremental|proof|keep)");

    /** Excludes the comment that a value without its closing quote would contain, and URLs with a login. */
    private static final Pattern PLAIN = Pattern.compile("[\\w ,./:*+%$\"()-]*");

    private static final Pattern SCALAR = Pattern.compile("-?[0-9.]+ ?[A-Za-z]{0,3}|[a-z][a-z0-9_-]*");
    private static final Pattern SWITCH = Pattern.compile("|on|off|true|false");
    private static final Pattern ANY_TEXT_NAME = Pattern.compile(".*(\\.|command|conninfo).*");

    /** Returns a line without a line feed for the parameter, whose name is in lower case. */
    String parameter(String name, String value) {
        if (HARMLESS_NAME.matcher(name).matches() && PLAIN.matcher(value).matches()) {
            words.allow(value);
            return name + " = '" + value + "'";
        }
        // The name is filtered too, because any stray line is parsed as a name.
        String shown = words.knownTokens(name);
        boolean isScalar = shown.equals(name)
                && !ANY_TEXT_NAME.matcher(name).matches()
                && SCALAR.matcher(value).matches()
                && !LikelySecrets.isParameter(name, value);
        if (isScalar || SWITCH.matcher(value).matches()) {
            return shown + " = '" + words.knownTokens(value) + "'";
        }
        words.deny(value);
        return shown + " = " + WordFilter.REMOVED;
    }

    /** Returns the rules of pg_hba.conf or pg_ident.conf without the values of authentication options. */
    String rules(String text) {
        return Stream.of(text.replaceAll(HbaTokens.CONTINUATION, "").split("\n", -1))
                .map(this::rule)
                .filter(rule -> !rule.isEmpty())
                .map(rule -> rule + "\n")
                .collect(Collectors.joining());
    }

    private String rule(String line) {
        List<String> kept = new ArrayList<>();
        boolean hasOptions = false;
        for (String field : HbaTokens.fields(line)) {
            String text = HbaTokens.unquoted(field);
            int equals = text.indexOf('=');
            if (equals >= 0) {
                hasOptions = true;
                words.deny(text.substring(equals + 1));
                String name = text.substring(0, equals);
                kept.add((name.matches("[a-z_]+") ? words.knownTokens(name) + "=" : "") + WordFilter.REMOVED);
            } else {
                kept.add(hasOptions ? WordFilter.REMOVED : words.knownTokens(field));
                hasOptions |= LikelySecrets.isInLine(text);
            }
        }
        return String.join(" ", kept);
    }
}
