package io.quorate.chaos.history;

import java.util.regex.Pattern;

/** An EDN keyword. Arbitrary text need not be a valid keyword, and is written as a string instead. */
record Keyword(String name) {
    private static final Pattern FORM = Pattern.compile("[a-z][a-z0-9-]*[?]?");

    Keyword {
        if (!FORM.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "invalid keyword '" + name + "': expected a name such as keeps-majority or final?");
        }
    }
}
