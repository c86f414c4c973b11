package io.quorate.agent.postgres.config;

import io.quorate.common.HbaTokens;
import java.util.Set;
import java.util.regex.Matcher;

/**
 * Rewrites the references to other files in a raw pg_hba.conf: lists of databases and roles after an at sign and, since
 * PostgreSQL 16, include directives. PostgreSQL resolves them relative to the referring file.
 */
final class HbaIncludes {
    static final Set<String> INCLUDE_DIRECTIVES = Set.of("include", "include_dir", "include_if_exists");
    private final String directory;
    private String firstToken = "";
    private int tokenCount;

    private HbaIncludes(String directory) {
        this.directory = directory;
    }

    /** Returns the text with relative file names made absolute, so that it can be read from another directory. */
    static String movedFrom(String directory, String text) {
        HbaIncludes includes = new HbaIncludes(directory);
        return HbaTokens.ELEMENT
                .matcher(text)
                .replaceAll(element -> Matcher.quoteReplacement(includes.rewrite(element.group())));
    }

    private String rewrite(String written) {
        if (written.equals("\n")) {
            tokenCount = 0;
            return written;
        }
        if (written.startsWith("#") || written.matches(HbaTokens.CONTINUATION)) {
            return written;
        }
        String value = HbaTokens.unquoted(written);
        tokenCount++;
        firstToken = tokenCount == 1 ? value : firstToken;
        // A token that is split by a line continuation is left unchanged, because rewriting it would change the numbers
        // of the following lines.
        if (!written.contains("\n")) {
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
}
