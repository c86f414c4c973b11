package io.quorate.agent.postgres.config;

import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites the references to other files in a raw pg_hba.conf: lists of databases and roles after an at sign and, since
 * PostgreSQL 16, include directives. PostgreSQL resolves them relative to the referring file. Tokens are read as
 * PostgreSQL reads them (src/backend/libpq/hba.c, next_token).
 */
final class HbaIncludes {
    static final Set<String> INCLUDE_DIRECTIVES = Set.of("include", "include_dir", "include_if_exists");
    private static final Pattern CONTINUATION = Pattern.compile("\\\\\\r*\\n");
    private static final String BLANKS = " \t\r,";

    private final String directory;
    private final String text;
    private final StringBuilder moved = new StringBuilder();
    private String firstToken = "";
    private int tokenCount;

    private HbaIncludes(String directory, String text) {
        this.directory = directory;
        this.text = text;
    }

    /** Returns the text with relative file names made absolute, so that it can be read from another directory. */
    static String movedFrom(String directory, String text) {
        HbaIncludes includes = new HbaIncludes(directory, text);
        int at = 0;
        while (at < text.length()) {
            at = includes.next(at);
        }
        return includes.moved.toString();
    }

    private int next(int start) {
        char first = text.charAt(start);
        int end = skipContinuation(start);
        if (first == '#') {
            end = endOf(start, false);
        } else if (first == '\n') {
            end = start + 1;
            tokenCount = 0;
        } else if (BLANKS.indexOf(first) >= 0) {
            end = start + 1;
        } else if (end == start) {
            end = endOf(start, true);
            moved.append(rewriteToken(text.substring(start, end)));
            return end;
        }
        moved.append(text, start, end);
        return end;
    }

    /**
     * Returns the position after a line continuation at the given position, or the same position if there is none. A
     * backslash can continue a line anywhere.
     */
    private int skipContinuation(int at) {
        Matcher continuation = CONTINUATION.matcher(text).region(at, text.length());
        return continuation.lookingAt() ? continuation.end() : at;
    }

    /** Returns the end of the token or comment that begins at the given position. */
    private int endOf(int start, boolean isToken) {
        boolean isQuoted = false;
        int at = start;
        while (at < text.length() && text.charAt(at) != '\n') {
            int next = skipContinuation(at);
            char here = text.charAt(at);
            if (next == at && isToken && !isQuoted && (here == '#' || BLANKS.indexOf(here) >= 0)) {
                return at;
            }
            isQuoted ^= here == '"';
            at = Math.max(next, at + 1);
        }
        return at;
    }

    private String rewriteToken(String written) {
        String value = unquoted(written);
        tokenCount++;
        firstToken = tokenCount == 1 ? value : firstToken;
        // A token that is split by a line continuation is left unchanged, because rewriting it would change the numbers
        // of the following lines.
        if (!CONTINUATION.matcher(written).find()) {
            if (written.startsWith("@") && value.length() > 1 && value.charAt(1) != '/') {
                return "@" + absolute(value.substring(1));
            }
            if (tokenCount == 2
                    && INCLUDE_DIRECTIVES.contains(firstToken)
                    && !value.isBlank()
                    && !value.startsWith("/")) {
                return absolute(value);
            }
        }
        return written;
    }

    private String absolute(String name) {
        return '"' + (directory + "/" + name).replace("\"", "\"\"") + '"';
    }

    /** Removes the quotes from a token. Inside quotes, two double quotes stand for one. */
    static String unquoted(String written) {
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
