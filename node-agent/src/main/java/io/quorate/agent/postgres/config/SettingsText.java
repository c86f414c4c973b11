package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.consensus.model.SettingsVersion;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The file with the parameters that are the same on all nodes. It ends with its version and content, which every session shows. */
public final class SettingsText {
    public static final String VERSION = "quorate.settings_version";

    /** Of the parameters: after a recovery of the quorum two versions may have the same number. */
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

    /** Empty when it tells none. */
    public static String digestIn(String text) {
        Matcher matcher = DIGEST_LINE.matcher(text);
        return matcher.find() ? matcher.group(1) : "";
    }

    /** 0 when it tells none. */
    public static long versionIn(String text) {
        Matcher matcher = END.matcher(text);
        return matcher.matches() ? Long.parseLong(matcher.group(1)) : 0;
    }
}
