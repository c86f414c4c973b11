package io.quorate.agent.core.observation;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The path of a segment of a relation's main fork, relative to the data directory. It cannot lead out of that directory. */
public record RelationPath(String text, long tablespace, long database, long file, long segment) {
    private static final long DEFAULT_TABLESPACE = 1663;
    private static final long GLOBAL_TABLESPACE = 1664;
    private static final Pattern FORM = Pattern.compile(
            "(?:global|(?:base|pg_tblspc/([0-9]{1,10})/PG_[0-9_]{1,20})/([0-9]{1,10}))/([0-9]{1,10})(?:\\.([1-9][0-9]{0,8}))?");

    /** Returns empty for any other file, including those of temporary relations. */
    public static Optional<RelationPath> parse(String text) {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        long database = number(parts, 2, 0);
        long tablespace = number(parts, 1, database == 0 ? GLOBAL_TABLESPACE : DEFAULT_TABLESPACE);
        return Optional.of(new RelationPath(text, tablespace, database, number(parts, 3, 0), number(parts, 4, 0)));
    }

    private static long number(Matcher parts, int group, long absent) {
        return parts.group(group) == null ? absent : Long.parseLong(parts.group(group));
    }

    public String directory() {
        return text.substring(0, text.lastIndexOf('/'));
    }

    public String firstSegment() {
        return directory() + "/" + file;
    }

    /** Returns the path of the file that exists only if the relation is unlogged. */
    public String initFork() {
        return firstSegment() + "_init";
    }

    @Override
    public String toString() {
        return text;
    }
}
