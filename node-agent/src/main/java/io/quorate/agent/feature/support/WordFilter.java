package io.quorate.agent.feature.support;

import io.quorate.common.LikelySecrets;
import io.quorate.common.SecretMask;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.StringTokenizer;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Redacts free text, such as logs, events and problems. These quote rejected and former settings and the output of
 * other programs, so no list of secrets can be complete. The filter therefore keeps only numbers and known words.
 *
 * <p>Two more rules cover secrets that consist of those: configured values are removed wherever they appear, and so is
 * the rest of a line after a label such as {@code password=}.
 */
public final class WordFilter {
    static final String REMOVED = "<removed>";

    private static final int MAX_LINE = 2000;
    private static final int SHORTEST_VALUE = 4;
    private static final Pattern TOKEN = Pattern.compile("\\S+");
    private static final String SEPARATORS = " \t\r\n\1\2…!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~";
    /** Keywords of PostgreSQL's configuration, and words of the operating system's error messages. */
    private static final String OTHER_WORDS =
            "ldap radius gss sspi pam bsd oauth cert md5 samehost samenet sameuser samerole"
                    + " clientcert clientname ldapserver ldapport ldapscheme ldaptls ldapurl ldapprefix ldapsuffix ldapbasedn ldapbinddn"
                    + " radiusservers radiusports posix sysv mmap fdatasync pglz lz4 zstd ddl mod"
                    + " device permitted temporarily allocate exceeded broken route";

    private static final Pattern KEY = Pattern.compile("[a-z_]{3,}=");

    /** Matches a quantity, or a part of a timestamp or of a backup label. */
    private static final Pattern NUMBER = Pattern.compile("\\d{1,20}(?:[kMGT]?B|[mu]?s|min|[hdZFDI]|T\\d{2,6}Z?)?");

    /** Matches an LSN, the name of a WAL file or an ISO 8601 duration. */
    private static final Pattern POSITION_OR_TIME = Pattern.compile(
            "\\b(?:[0-9A-F]{1,5}/[0-9A-F]{1,8}|0000[0-9A-F]{4}(?:[0-9A-F]{16})?|PT(?:[0-9.]{1,12}[HMS]){1,3})\\b");

    private final Set<String> words = new HashSet<>();
    private final Set<String> values =
            new TreeSet<>(Comparator.comparingInt(String::length).reversed().thenComparing(Comparator.naturalOrder()));

    /** Creates a filter that knows the words of Quorate's own messages. */
    WordFilter() throws IOException {
        ProgramTexts.forEach(this::allow);
        allow(OTHER_WORDS);
    }

    /** Adds the words of a text that cannot contain a secret. */
    void allow(String text) {
        wordsOf(text.toLowerCase(Locale.ROOT)).forEach(words::add);
    }

    /** Removes the value from all texts. A single known word is exempt, because the gaps would reveal it. */
    void deny(String value) {
        boolean isKnownWord = value.matches("[a-z]+") && words.contains(value);
        if (value.length() >= SHORTEST_VALUE && !isKnownWord) {
            values.add(value);
        }
        // A command may be quoted in part, or with its placeholders replaced.
        List<String> arguments = SecretMask.arguments(value);
        for (int i = 1; i < arguments.size(); i++) {
            String argument = arguments.get(i);
            // A single word or number also occurs elsewhere, so it is removed only after the preceding argument.
            if (argument.matches("\\p{Alpha}+|[0-9]{1,4}")) {
                values.add(arguments.get(i - 1) + " " + argument);
            } else if (!arguments.get(i - 1).matches("host|user|application_name|--stanza")
                    && argument.matches("\\p{Alnum}.{3,}")) {
                values.add(argument);
            }
        }
        wordsOf(value)
                .filter(word -> word.length() >= SHORTEST_VALUE
                        && !words.contains(word)
                        && isKnown(word)
                        && !word.matches("[A-Za-z]+"))
                .forEach(values::add);
    }

    /** Returns the text with everything replaced that is not known to be harmless. */
    public String apply(String text) {
        String rest = SecretMask.text(text).replaceAll(SecretMask.USER_OUTPUT + ".*", REMOVED);
        for (String value : values) {
            if (rest.contains(value)) {
                rest = rest.replaceAll("(?<!\\p{Alnum})" + Pattern.quote(value) + "(?!\\p{Alnum})", REMOVED);
            }
        }
        return rest.lines().map(this::line).collect(Collectors.joining("\n"));
    }

    private String line(String line) {
        String start = line.substring(0, Math.min(line.length(), MAX_LINE));
        int end = LikelySecrets.startIn(start).orElse(start.length());
        // Cut between tokens, because the beginning of a secret might pass as a word.
        return end == line.length()
                ? knownTokens(line)
                : knownTokens(line.substring(0, line.lastIndexOf(' ', end) + 1)) + REMOVED;
    }

    /** Replaces each token with an unknown word as a whole, so that no fragment of a password remains. */
    String knownTokens(String line) {
        return TOKEN.matcher(line).replaceAll(token -> {
            if (isKnown(token.group())) {
                return "$0";
            }
            Matcher key = KEY.matcher(token.group());
            return key.lookingAt() && isKnown(key.group()) ? key.group() + REMOVED : REMOVED;
        });
    }

    private boolean isKnown(String token) {
        return token.chars().noneMatch(Character::isISOControl)
                && wordsOf(POSITION_OR_TIME.matcher(token).replaceAll("0"))
                        .allMatch(word -> words.contains(word.toLowerCase(Locale.ROOT))
                                || NUMBER.matcher(word).matches());
    }

    private static Stream<String> wordsOf(String text) {
        return Collections.list(new StringTokenizer(text, SEPARATORS)).stream().map(String::valueOf);
    }
}
