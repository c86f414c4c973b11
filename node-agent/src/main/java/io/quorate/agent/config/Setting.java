package io.quorate.agent.config;

import java.util.Locale;

/**
 * Defines one setting: its path in the configuration file, its scope, its format and its default.
 *
 * @param path the keys separated by dots, such as {@code lease.duration}
 * @param defaultText the default value as it would be written in the file, or a description of the default, depending
 *     on {@code presence}
 */
record Setting<T>(String path, Scope scope, Format<T> format, Presence presence, String defaultText) {
    static final String VARIABLE_PREFIX = "QUORATE_";

    /** Defines what happens when a setting is not specified. */
    enum Presence {
        REQUIRED,
        /** The default text is parsed as the value. */
        DEFAULTED,
        /** The value is derived from another setting or detected on the machine. */
        DERIVED,
        /** The setting has no value. */
        OPTIONAL
    }

    static <T> Setting<T> required(String path, Scope scope, Format<T> format) {
        return new Setting<>(path, scope, format, Presence.REQUIRED, "none, required");
    }

    static <T> Setting<T> defaulted(String path, Scope scope, Format<T> format, String defaultText) {
        return new Setting<>(path, scope, format, Presence.DEFAULTED, defaultText);
    }

    static <T> Setting<T> derived(String path, Scope scope, Format<T> format, String description) {
        return new Setting<>(path, scope, format, Presence.DERIVED, description);
    }

    static <T> Setting<T> optional(String path, Scope scope, Format<T> format, String description) {
        return new Setting<>(path, scope, format, Presence.OPTIONAL, description);
    }

    /** Returns true if the setting has a constant default, and that default equals the parsed value. */
    boolean isDefault(Object value) {
        return presence == Presence.DEFAULTED && value.equals(format.read(defaultText));
    }

    /** Returns the name of the environment variable that overrides this setting. */
    String variable() {
        return VARIABLE_PREFIX + path.toUpperCase(Locale.ROOT).replace('.', '_');
    }
}
