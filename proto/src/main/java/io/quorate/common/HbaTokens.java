package io.quorate.common;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Splits pg_hba.conf and pg_ident.conf into tokens as PostgreSQL does (src/backend/libpq/hba.c, next_token). */
public final class HbaTokens {
    /** A backslash at the end of a line, which continues the line even inside a token or a comment. */
    public static final String CONTINUATION = "\\\\\\r*+\\n";

    /** Matches a continuation between tokens, a line feed, a comment, or a token with its quotes. */
    public static final Pattern ELEMENT = Pattern.compile(
            "~|\\n|#(?:~|[^\\n])*+|(?:~|\"(?:~|[^\"\\n])*+\"?|[^ \\t\\r\\n,#\"])++".replace("~", CONTINUATION));

    private HbaTokens() {}

    /** Splits one line into fields without its comment. The tokens of a list are joined by commas without blanks. */
    public static List<String> fields(String line) {
        List<String> fields = new ArrayList<>();
        boolean isListed = false;
        for (Matcher token = ELEMENT.matcher(line);
                token.find() && !token.group().startsWith("#"); ) {
            fields.add((isListed ? fields.remove(fields.size() - 1) + "," : "") + token.group());
            isListed = line.startsWith(",", token.end());
        }
        return fields;
    }

    /** Splits a field into its tokens, which keep their quotes. */
    public static List<String> tokens(String field) {
        return ELEMENT.matcher(field).results().map(MatchResult::group).toList();
    }

    /** Removes the quotes from a token. Inside quotes, two double quotes stand for one. */
    public static String unquoted(String written) {
        StringBuilder value = new StringBuilder();
        boolean isQuoted = false;
        boolean wasQuote = false;
        for (int i = 0; i < written.length(); i++) {
            char each = written.charAt(i);
            if (each != '"' || wasQuote) {
                value.append(each);
            }
            wasQuote = isQuoted && each == '"' && !wasQuote;
            isQuoted ^= each == '"';
        }
        return value.toString();
    }
}
