package io.quorate.agent.postgres.backup.schedule;

import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses one field of crontab(5) into the set of its values. */
enum CronField {
    MINUTE("minute", 0, 59, List.of()),
    HOUR("hour", 0, 23, List.of()),
    DAY_OF_MONTH("day of the month", 1, 31, List.of()),
    MONTH("month", 1, 12, List.of("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")),
    /** Sunday is both 0 and 7. */
    DAY_OF_WEEK("day of the week", 0, 7, List.of("sun", "mon", "tue", "wed", "thu", "fri", "sat"));

    /**
     * Matches one list element. Stored settings can also contain what earlier versions accepted: a step alone, a name
     * as the step, a plus sign, and surplus separators or parts of a range.
     */
    private static final Pattern ELEMENT =
            Pattern.compile("(?U)(?:\\*|(?=/)|(?<first>[+\\w]+)(?:-(?<last>[+\\w]+))?)(?:/(?<step>[+\\w]+)(?:/.*)?)?");

    private final String label;
    private final int min;
    private final int max;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<String> names;

    CronField(String label, int min, int max, List<String> names) {
        this.label = label;
        this.min = min;
        this.max = max;
        this.names = names;
    }

    /**
     * Returns the set of values that the text selects.
     *
     * @throws IllegalArgumentException with the reason if the text is not valid for this field
     */
    BitSet parse(String text) {
        BitSet values = new BitSet();
        for (String element : text.toUpperCase(Locale.ROOT)
                .toLowerCase(Locale.ROOT)
                .replaceFirst(",+$", "")
                .split(",", -1)) {
            Matcher parts = ELEMENT.matcher(element.replaceFirst("^([^-]+-[^-]+)-.*", "$1"));
            if (!parts.matches()) {
                throw invalid(element, "*, a value or a range, with an optional /step");
            }
            String step = parts.group("step");
            int first = parts.group("first") == null ? min : value(parts.group("first"));
            int last = parts.group("first") == null || step != null ? max : first;
            if (parts.group("last") != null) {
                boolean endsOnSunday = parts.group("last").equals("sun")
                        && this == DAY_OF_WEEK
                        && !parts.group("first").equals("sun");
                last = endsOnSunday ? max : value(parts.group("last"));
            }
            if (first > last) {
                throw invalid(element, "a range from the lower to the higher value");
            }
            int increment = step == null ? 1 : step(step);
            for (int value = first; value <= last; value += increment) {
                values.set(this == DAY_OF_WEEK ? value % max : value);
            }
        }
        return values;
    }

    private int step(String text) {
        if (names.contains(text)) {
            return value(text) == 0 ? max : value(text);
        }
        return number(text, 1, "a step from 1 to " + max);
    }

    private int value(String text) {
        return names.contains(text)
                ? min + names.indexOf(text)
                : number(
                        text,
                        min,
                        "a number from " + min + " to " + max
                                + (names.isEmpty() ? "" : " or a name such as " + names.get(1)));
    }

    private int number(String text, int least, String expected) {
        int number = text.matches("\\+?0*\\p{Nd}{1,9}") ? Integer.parseInt(text) : -1;
        if (number < least || number > max) {
            throw invalid(text, expected);
        }
        return number;
    }

    private IllegalArgumentException invalid(String text, String expected) {
        return new IllegalArgumentException(
                "invalid value \"" + text + "\" for the " + label + ": expected " + expected);
    }
}
