package io.quorate.common;

import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Detects values in a server's configuration that appear to be secrets. The
 * cluster-wide settings are stored in the Raft log of every node, including witnesses. False positives are
 * preferred, because an operator can still make such a setting cluster-wide explicitly.
 */
public final class LikelySecrets {
    private static final String KEYWORDS = "(?:pass|pwd|secret|token|credential|key)";

    /** Excludes names that end in file, path or dir, because a file name is not a secret. */
    private static final String NO_FILE = "(?<!file|path|dir)";

    private static final Pattern NAME = Pattern.compile(KEYWORDS + "[\\w.]*" + NO_FILE + "$");
    private static final Set<String> HARMLESS = Set.of("password_encryption", "ssl_passphrase_command_supports_reload");
    private static final Pattern HARMLESS_VALUE = Pattern.compile("(?i)on|off|true|false|yes|no|[0-9]{0,3}");

    /** Matches a secret in a variable assignment, a command-line option, a URL or an HTTP header. */
    private static final Pattern VALUE = Pattern.compile("(?i)(?:(?:pass|pwd|secret|token|credential)[\\w.-]*" + NO_FILE
            + "|key)\\s*[=:]\\s*+(?!(?:yes|no)\\b)"
            + "|(?:^|[\\s'\"])--?[\\w-]*" + KEYWORDS + "[\\w-]*" + NO_FILE + "\\s+[^\\s-]"
            + "|://[^/\\s:@]*:[^/\\s@]+@"
            + "|\\s(?:-u|--user)[\\s=]*[^\\s:]+:\\S"
            + "|sshpass|bearer\\s|basic\\s");

    private static final Pattern LINE = Pattern.compile("ldapbindpasswd|radiussecrets");

    private LikelySecrets() {}

    /**
     * Returns true if the parameter appears to hold a secret.
     *
     * @param name the parameter name in lower case
     */
    public static boolean isParameter(String name, String value) {
        boolean isNamed = NAME.matcher(name).find() && !HARMLESS.contains(name);
        return (isNamed && !HARMLESS_VALUE.matcher(value).matches())
                || VALUE.matcher(value).find();
    }

    /** Returns true if a pg_hba.conf rule contains a secret. */
    public static boolean isInLine(String line) {
        return LINE.matcher(line).find();
    }

    /** Returns the position in a line of text from which it appears to contain a secret. */
    public static Optional<Integer> startIn(String line) {
        return VALUE.matcher(line)
                .results()
                .filter(found -> !found.group().startsWith("passed:"))
                .findFirst()
                .map(MatchResult::start);
    }
}
