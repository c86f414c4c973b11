package io.quorate.common;

import java.util.regex.Pattern;

/**
 * A problem or a note that a node reports about itself.
 *
 * @param id the identifier of a {@link ProblemCode}; a code of a later version is passed on unchanged
 * @param text the detail for operators, which may quote paths, parameter values and server messages
 * @param publicValue a value that may be shown without a login, such as a parameter name; empty if there is none
 */
public record Remark(String id, String text, String publicValue) {
    private static final Pattern ID = Pattern.compile("[a-z0-9_]{1,64}");
    private static final int MAX_CHARACTERS = 4000;
    private static final int KEPT_AT_EACH_END = 1900;

    public Remark {
        text = abbreviate(SecretMask.text(text));
        id = ID.matcher(id).matches() ? id : ProblemCode.UNKNOWN.id();
    }

    /** Omits the middle of a long text and says so. Other agents reject a status that is too large, which prevents an election. */
    public static String abbreviate(String text) {
        int length = text.codePointCount(0, text.length());
        return length <= MAX_CHARACTERS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, KEPT_AT_EACH_END)) + " ["
                        + (length - 2 * KEPT_AT_EACH_END) + " characters omitted] "
                        + text.substring(text.offsetByCodePoints(text.length(), -KEPT_AT_EACH_END));
    }

    public ProblemCode code() {
        return ProblemCode.of(id);
    }

    public Remark withPublicValue(String value) {
        return new Remark(id, text, value);
    }

    /** Returns the description that may be shown without a login. It never contains any part of the detail text. */
    public String publicText() {
        ProblemCode code = code();
        return publicValue.isEmpty() || code == ProblemCode.UNKNOWN
                ? code.summary()
                : code.summary() + ": " + publicValue;
    }
}
