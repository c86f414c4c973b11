package io.quorate.agent.core.observation;

import io.quorate.common.Remark;
import java.util.Comparator;

/**
 * One reason why a node cannot serve all of its data. The texts may quote user input, so control characters are replaced.
 *
 * @param subject what is missing or wrong, in a spelling that is the same on every node: a library, a locale, a database or a directory
 * @param database a database in which another node can check the subject, or an empty string
 * @param cause the fact with its values, such as {@code library "$libdir/ip4r", which database "app" needs, is not installed}
 * @param repair what the operator does about it, as an imperative clause
 * @param lost the directory whose contents are known to be gone, named as in {@link VolumeState#replaced}, or an empty string
 */
public record Defect(Kind kind, String subject, String database, String cause, String repair, String lost) {

    public static final Comparator<Defect> WORST_FIRST =
            Comparator.comparing(Defect::kind).thenComparing(Defect::subject);

    /** The kinds of defect, worst first. */
    public enum Kind {
        /** The server accepts no new session in any database. */
        SESSIONS,
        /** A volume that the data needs is missing. */
        VOLUME,
        /** A database that allows connections accepts no new session. */
        DATABASE,
        /** A library or another file of the installation is missing. */
        LIBRARY,
        LOCALE,
        COLLATION,
        ARCHITECTURE,
        /** A time zone that a database or a role names is not installed, so its sessions silently use another. */
        TIME_ZONE;

        /** Returns true if queries can succeed with a wrong result, instead of failing. */
        public boolean canGiveWrongData() {
            return this == VOLUME || this == COLLATION || this == ARCHITECTURE || this == TIME_ZONE;
        }

        /** Returns true if the node cannot serve even the reads that do not touch the subject. */
        public boolean stopsReads() {
            return this == SESSIONS || this == VOLUME;
        }
    }

    /** Identifies the same defect on different nodes. */
    public record Key(Kind kind, String subject) {}

    public Defect {
        cause = printable(cause);
        repair = printable(repair);
    }

    public Defect(Kind kind, String subject, String database, String cause, String repair) {
        this(kind, subject, database, cause, repair, "");
    }

    private static String printable(String text) {
        return Remark.abbreviate(text.replaceAll("\\p{Cc}+", " "));
    }

    public Key key() {
        return new Key(kind, subject);
    }
}
