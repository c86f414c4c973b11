package io.quorate.agent.core.observation;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts a PostgreSQL version to the format of {@code server_version_num}, such as 150013 for 15.13. */
public final class ServerVersion {
    private static final Pattern TEXT = Pattern.compile("([0-9]{1,4})(?:\\.([0-9]{1,4}))?.*");

    private ServerVersion() {}

    /** Returns the version number, or 0 if the version is unknown. */
    public static int number(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            return 0;
        }
        int minor = parts.group(2) == null ? 0 : Integer.parseInt(parts.group(2));
        return Integer.parseInt(parts.group(1)) * 10_000 + minor;
    }
}
