package io.quorate.common;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Removes secrets from output. A parameter or a rule is masked before it becomes part of a message, because only then are its
 * limits known. {@link #text} covers what PostgreSQL, other programs and earlier agents have already written.
 */
public final class SecretMask {
    public static final String HIDDEN = "(hidden)";

    /** Precedes the output of a user's program in the agent log. It can be anything, so a support bundle omits it. */
    public static final String USER_OUTPUT = "output=";

    private static final Pattern PROGRAM = Pattern.compile("[\\w./-]+(?= |$)");

    /** Matches the archive_command of {@code backup setup}, which has only a stanza and paths. */
    private static final Pattern PGBACKREST =
            Pattern.compile("pgbackrest(?: --(?:stanza|config|repo1-path)=(?:[\\w./-]|'[^']*+'|\\\\')++)++"
                    + Pattern.quote(" --pg1-path=\"${PGDATA:-$(pwd -P)}\" archive-push \"%p\""));

    private static final Pattern SWITCH =
            Pattern.compile("(?i)on|off|true|false|yes|no|-?[0-9]{0,3}|[0-9]+ ?(?:[kMGT]B|ms|s|min|h)");

    /** Matches the parameters of PostgreSQL, Quorate and common extensions. Applications keep keys in the others. */
    private static final Pattern KNOWN_NAME = Pattern.compile(
            "[^.]*|(?:quorate|backup|dump|repository|auto_explain|plpgsql|pg_stat_\\w+|pg_prewarm|pgaudit|cron|timescaledb)\\..*");

    private static final Pattern RULE_SECRET = Pattern.compile("(?is)((?:ldapbindpass|radiussecret)\\w*+\"?[= ]?).*");
    private static final Pattern ARGUMENT = Pattern.compile("'([^']*)'|\"([^\"]*)\"|[^\\s'\"=;|&<>]+");

    /** Matches a value as a shell or libpq reads it, also with the doubled quotes of a configuration file. */
    private static final String VALUE =
            "(?:''[^'\\s].*?''|'(?:\\\\.|''|[^'\\n])*+'?|\"(?:\\\\.|[^\"\\n])*+\"?|\\\\.|\\S)(?:\\\\.|,\"[^\"\\n]*+\"|\\S)*+";

    /** Matches the rest of a server log entry, whose further lines begin with a tab. */
    private static final String REST = ".*+(?:\\n\\t.*+)*+";

    private static final String LABEL = "(?:pass(?:word|wd|phrase)?|pwd|secrets?|token|credentials?|key)";

    /** Each pattern matches a text to keep, as its first group, and then a secret. */
    private static final List<Pattern> QUOTATIONS = List.of(
            quotation("The failed archive command was: ", REST),
            quotation("STATEMENT:  |QUERY:  |  statement: |process was running: ", REST),
            quotation("invalid connection string syntax: ", ".+"),
            quotation("option not in name=value format: ", "[^\\s;]+"),
            quotation("near token ", "\"(?!\\p{Punct}\").*\""),
            quotation("(?::  |execute |from )command |_command ", "\".*\""),
            quotation("PASSWORD (?=')", VALUE),
            quotation("(?i)(?:authorization: (?:basic|bearer)|-" + LABEL + ":) ", "[^\\s'\"]+"),
            quotation(
                    "(?i)(?:" + LABEL + "=|password = |\"" + LABEL
                            + "\": ?(?=\")|[?&]sig(?:nature)?=)(?!(?:yes|no)\\s)",
                    VALUE),
            quotation("--[a-z0-9-]{0,40}" + LABEL + " (?!-)|sshpass -p ?+", VALUE),
            quotation(" (?:-u|--user)[ =]?['\"]?[\\w.@-]++:", VALUE),
            quotation("://[^/\\s:@]*+:", "[^/\\s]+(?=@)"));

    /** Every quotation contains one of these. Searching for them first keeps ordinary log lines cheap. */
    private static final List<String> CLUES = List.of(
            "command",
            "statement",
            "query",
            "running:",
            "syntax",
            "format:",
            "pass",
            "pwd",
            "secret",
            "token",
            "credential",
            "key",
            "authorization",
            "sig",
            "-u",
            "://");

    private static final Pattern INVALID_VALUE =
            Pattern.compile("(invalid value for parameter \"([^\"]+)\": \")(.*?)\"(?=[\\s.;]|$)");

    private SecretMask() {}

    private static Pattern quotation(String start, String secret) {
        return Pattern.compile("(" + start + ")(?!'?" + Pattern.quote(HIDDEN) + ")" + secret, Pattern.UNIX_LINES);
    }

    /** Returns what may be shown of a parameter's value. Of a command that is only the program, because any argument may be a password. */
    public static String value(String parameter, String value) {
        String name = parameter.toLowerCase(Locale.ROOT);
        if (name.endsWith("_command") && !value.isEmpty()) {
            Matcher program = PROGRAM.matcher(value);
            return program.matches() || isGeneratedCommand(value)
                    ? value
                    : program.lookingAt() ? program.group() + " " + HIDDEN : HIDDEN;
        }
        boolean isHarmless = (KNOWN_NAME.matcher(name).matches() && !name.contains("conninfo"))
                || SWITCH.matcher(value).matches();
        return isHarmless && !LikelySecrets.isParameter(name, value) ? value : HIDDEN;
    }

    /** Returns true if the command is the archive_command of {@code backup setup}, without additions by the operator. */
    static boolean isGeneratedCommand(String command) {
        return PGBACKREST.matcher(command).matches();
    }

    /** Returns a masked parameter as {@code name = 'value'}. */
    public static String setting(String name, String value) {
        return name + " = '" + value(name, value) + "'";
    }

    /** Returns a pg_hba.conf rule up to its first secret. The rest is hidden too, because the rule may be quoted incorrectly. */
    public static String rule(String rule) {
        return text(RULE_SECRET.matcher(rule).replaceFirst("$1" + HIDDEN));
    }

    /** Identifies a line that could not be parsed, so that the position of a secret is unknown. */
    public static String firstWord(String line) {
        return line.strip().replaceFirst("(?s)[\\s=].*", " ...");
    }

    /** Returns true if the text was copied from masked output. */
    public static boolean isMasked(String text) {
        return text.matches("(?s).*\\(hidden( [0-9]+)?\\).*");
    }

    /** Returns an SQL statement up to its first string constant or comment. */
    public static String statement(String statement) {
        return statement.replaceFirst("(?s)(?:'|\\$(?![0-9])|--|/\\*).*", HIDDEN);
    }

    /** Returns the output of a shell command without the arguments that it repeats. Paths and option names are kept. */
    public static String output(String command, String output) {
        String rest = text(output);
        for (String argument : arguments(command).stream()
                .skip(1)
                // A quoted command is repeated with its placeholders replaced.
                .flatMap(each -> each.contains("%") ? arguments(each).stream() : Stream.of(each))
                .toList()) {
            if (argument.length() > 3 && !argument.startsWith("/") && !argument.startsWith("--")) {
                rest = rest.replaceAll("(?<!\\p{Alnum})" + Pattern.quote(argument) + "(?!\\p{Alnum})", HIDDEN);
            }
        }
        return rest;
    }

    /** Splits a command or a connection string into its names and values, without their quotes. */
    public static List<String> arguments(String text) {
        return ARGUMENT.matcher(text)
                .results()
                .map(found -> found.group(found.group(1) != null ? 1 : found.group(2) != null ? 2 : 0))
                .toList();
    }

    /** Masks the labeled secrets in a text, and the values that PostgreSQL's messages quote. Call it before shortening the text. */
    public static String text(String text) {
        String rest = text;
        if (rest.contains("invalid value for parameter")) {
            rest = INVALID_VALUE
                    .matcher(rest)
                    .replaceAll(found -> "$1" + Matcher.quoteReplacement(value(found.group(2), found.group(3))) + "\"");
        }
        if (CLUES.stream().anyMatch(text.toLowerCase(Locale.ROOT)::contains)) {
            for (Pattern quotation : QUOTATIONS) {
                rest = quotation.matcher(rest).replaceAll("$1" + HIDDEN);
            }
        }
        return rest;
    }
}
