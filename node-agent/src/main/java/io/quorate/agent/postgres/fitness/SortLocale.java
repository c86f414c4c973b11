package io.quorate.agent.postgres.fitness;

import java.util.Locale;
import java.util.regex.Pattern;

/** A locale of the C library or of ICU. The character set is spelled as glibc normalizes it, so that one locale has one name. */
record SortLocale(boolean isIcu, String name) {

    private static final Pattern CHARACTER_SET = Pattern.compile("\\.([^@]+)");

    static SortLocale ofLibc(String name) {
        return new SortLocale(
                false,
                CHARACTER_SET
                        .matcher(name)
                        .replaceFirst(set -> "."
                                + set.group(1).replaceAll("[^A-Za-z0-9]", "").toLowerCase(Locale.ROOT)));
    }

    /** Returns the locale of a catalog row, given the letter of its provider. The built-in provider needs nothing, like C. */
    static SortLocale of(String provider, String name) {
        return provider.equals("i") ? new SortLocale(true, name) : ofLibc(provider.equals("c") ? name : "C");
    }

    /** Returns true if the locale sorts by code point in every version of its library. */
    boolean isC() {
        return !isIcu && (name.equals("C") || name.equals("POSIX") || name.startsWith("C."));
    }

    /** Returns the subject of a defect of the sort order. */
    String subject() {
        return isIcu ? "ICU " + name : name;
    }

    /** Returns what a host must have for this locale. ICU accepts every locale, so only ICU itself can be missing. */
    String requirement() {
        return isIcu ? "ICU" : name;
    }
}
