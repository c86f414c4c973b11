package io.quorate.agent.postgres.config;

import io.quorate.common.SecretMask;
import java.util.Optional;

/**
 * A parameter that was set on this node only, outside Quorate.
 *
 * @param source the command or file that set the parameter, for messages
 */
record ForeignSetting(String name, String value, String source) {
    /** Returns the reason why this setting is not allowed on any node, or empty if it is allowed. */
    Optional<String> refusal() {
        return SettingsRules.refusal(name, value);
    }

    /** Formats the setting in configuration file syntax, followed by its source. */
    @Override
    public String toString() {
        return SecretMask.setting(name, value) + " (" + source + ")";
    }
}
