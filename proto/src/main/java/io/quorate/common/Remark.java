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

    public Remark {
        text = SecretMask.text(text);
        id = ID.matcher(id).matches() ? id : ProblemCode.UNKNOWN.id();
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
