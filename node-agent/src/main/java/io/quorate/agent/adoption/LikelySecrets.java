package io.quorate.agent.adoption;

import java.util.Set;
import java.util.regex.Pattern;

/**
 * What looks like a secret in a server's configuration. Every viewer may read the settings of all nodes, and they lie in the log of each, witnesses
 * too. Rather one too many: whoever knows better sets it for all nodes.
 */
final class LikelySecrets {
    private static final String WORDS = "(?:pass|pwd|secret|token|credential|key)";

    /** Behind names of files, which are none. */
    private static final String NO_FILE = "(?<!file|path|dir)";

    private static final Pattern NAME = Pattern.compile(WORDS + "[\\w.]*" + NO_FILE + "$");
    private static final Set<String> HARMLESS = Set.of("password_encryption", "ssl_passphrase_command_supports_reload");
    private static final Pattern HARMLESS_VALUE = Pattern.compile("(?i)on|off|true|false|yes|no|[0-9]{0,3}");

    /** A variable, an option, a part of an address or of a header. */
    private static final Pattern VALUE = Pattern.compile("(?i)(?:(?:pass|pwd|secret|token|credential)[\\w.-]*" + NO_FILE
            + "|key)\\s*[=:]\\s*+(?!(?:yes|no)\\b)"
            + "|(?:^|[\\s'\"])--?[\\w-]*" + WORDS + "[\\w-]*" + NO_FILE + "\\s+[^\\s-]"
            + "|://[^/\\s:@]*:[^/\\s@]+@"
            + "|\\s(?:-u|--user)[\\s=]*[^\\s:]+:\\S"
            + "|sshpass|bearer\\s|basic\\s");

    private static final Pattern LINE = Pattern.compile("ldapbindpasswd|radiussecrets");

    private LikelySecrets() {}

    /** @param name in lower case */
    static boolean isParameter(String name, String value) {
        boolean isNamed = NAME.matcher(name).find() && !HARMLESS.contains(name);
        return (isNamed && !HARMLESS_VALUE.matcher(value).matches())
                || VALUE.matcher(value).find();
    }

    /** Of pg_hba.conf. */
    static boolean isInLine(String line) {
        return LINE.matcher(line).find();
    }
}
