package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.consensus.model.SettingsVersion;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Formats and parses the file with the cluster-wide parameters. The file ends with its digest and version, which every
 * session can show.
 */
public final class SettingsText {
    public static final String VERSION = "quorate.settings_version";

    /**
     * The parameter that holds a digest of the parameters. It is needed because, after a quorum recovery, two different
     * versions may have the same number.
     */
    public static final String DIGEST = "quorate.settings_digest";

    private static final Pattern DIGEST_LINE = Pattern.compile("(?m)^" + Pattern.quote(DIGEST) + " = '([0-9a-f]+)'$");
    private static final Pattern END = Pattern.compile("(?s).*" + Pattern.quote(VERSION) + " = '([0-9]{1,18})'\n");

    private SettingsText() {}

    public static String of(SettingsVersion version) {
        StringBuilder text = new StringBuilder("# Written by Quorate: change it with 'clusterctl settings'.\n");
        version.settings().parameters().forEach((name, value) -> text.append(ConfigText.setting(name, value)));
        if (version.settings().hasLogicalSlots()) {
            text.append(ConfigText.setting(SettingsRules.FEEDBACK, "on"));
        }
        return text.append(ConfigText.setting(
                        DIGEST, Integer.toHexString(text.toString().hashCode())))
                .append(ConfigText.setting(VERSION, Long.toString(version.number())))
                .toString();
    }

    /** Returns the digest in the text, or an empty string if there is none. */
    public static String digestIn(String text) {
        Matcher matcher = DIGEST_LINE.matcher(text);
        return matcher.find() ? matcher.group(1) : "";
    }

    /** Returns the version in the text, or 0 if there is none. */
    public static long versionIn(String text) {
        Matcher matcher = END.matcher(text);
        return matcher.matches() ? Long.parseLong(matcher.group(1)) : 0;
    }
}
