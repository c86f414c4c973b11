package io.quorate.client.invocation;

import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Validates the syntax of a node name, so that an impossible name is rejected before any agent is contacted. */
public final class NodeNameConverter implements ITypeConverter<String> {
    private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9-]{0,29}");

    @Override
    public String convert(String text) {
        if (!NAME.matcher(text).matches()) {
            throw new TypeConversionException(
                    "'" + text
                            + "', expected a node name: a lower-case letter followed by up to 29 lower-case letters, digits or hyphens");
        }
        return text;
    }
}
