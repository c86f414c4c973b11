package io.quorate.common;

import java.util.regex.Pattern;

/** Recognizes pg_hba.conf rules by their connection type, for all programs that accept or store such rules. */
public final class HbaRuleTypes {
    private static final Pattern RULE =
            Pattern.compile("(?s)(?:local|host|hostssl|hostnossl|hostgssenc|hostnogssenc)\\s.*");

    private HbaRuleTypes() {}

    /** Returns true if the line begins with a connection type and has further fields. */
    public static boolean isRule(String line) {
        return RULE.matcher(line.strip()).matches();
    }
}
