package io.quorate.agent.config;

import io.quorate.agent.config.LoadedConfig.EffectiveValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds the parsed settings of a node or of one peer. A value that could not be parsed is absent, and an error has been
 * recorded for it.
 */
final class SettingValues {
    static final String DEFAULT = "default";

    private record Value(Object content, String location) {}

    private final String source;
    private final String displayPrefix;
    private final ConfigErrors problems;
    private final Map<Setting<?>, Value> values = new LinkedHashMap<>();
    private final Set<Setting<?>> invalid = new HashSet<>();

    /**
     * Creates an empty set of values.
     *
     * @param source the location to report for a setting that is missing
     */
    SettingValues(String source, String displayPrefix, ConfigErrors problems) {
        this.source = source;
        this.displayPrefix = displayPrefix;
        this.problems = problems;
    }

    void readAll(List<Setting<?>> settings, Map<String, RawValue> texts) {
        settings.forEach(setting -> {
            RawValue found = texts.get(setting.path());
            if (found != null) {
                read(setting, found);
            } else if (setting.presence() == Setting.Presence.DEFAULTED) {
                read(setting, new RawValue(setting.defaultText(), DEFAULT));
            } else if (setting.presence() == Setting.Presence.REQUIRED) {
                problems.add(
                        source,
                        displayPrefix + setting.path(),
                        "the setting is missing: expected " + setting.format().expected());
            }
        });
    }

    private <T> void read(Setting<T> setting, RawValue found) {
        String text = found.text();
        if (text == null) {
            invalid.add(setting);
            return;
        }
        try {
            values.put(setting, new Value(setting.format().read(text), found.location()));
        } catch (IllegalArgumentException | ArithmeticException e) {
            invalid.add(setting);
            problems.add(
                    found.location(),
                    displayPrefix + setting.path(),
                    "invalid value \"" + text + "\": expected "
                            + setting.format().expected());
        }
    }

    /** Sets a derived value for a setting that was not specified. */
    <T> void derive(Setting<T> setting, T content) {
        if (isMissing(setting)) {
            values.put(setting, new Value(content, DEFAULT));
        }
    }

    <T> Optional<T> find(Setting<T> setting) {
        return Optional.ofNullable(values.get(setting))
                .map(value -> setting.format().type().cast(value.content()));
    }

    /**
     * Returns the value of a setting that is known to have one. Call this method only after
     * {@link ConfigErrors#throwIfAny}.
     */
    <T> T get(Setting<T> setting) {
        return find(setting)
                .orElseThrow(() -> new IllegalStateException(
                        "setting " + setting.path() + " has no value, but no error was recorded"));
    }

    boolean isSpecified(Setting<?> setting) {
        Value value = values.get(setting);
        return value != null && !value.location().equals(DEFAULT);
    }

    /** Returns the specified values by path, formatted as in the file. A value that equals the default is omitted. */
    Map<String, String> specified() {
        Map<String, String> texts = new LinkedHashMap<>();
        values.forEach((setting, value) -> {
            if (isSpecified(setting) && !setting.isDefault(value.content())) {
                texts.put(setting.path(), EffectiveValue.text(value.content()));
            }
        });
        return texts;
    }

    /** Returns true if the setting was not specified at all. An invalid value does not count as missing. */
    boolean isMissing(Setting<?> setting) {
        return !values.containsKey(setting) && !invalid.contains(setting);
    }

    void reportError(Setting<?> setting, String message) {
        Value value = values.get(setting);
        String location = value == null || value.location().equals(DEFAULT) ? source : value.location();
        problems.add(location, displayPrefix + setting.path(), message);
    }

    /** Returns the effective values of the given settings in the same order, omitting settings that have no value. */
    List<EffectiveValue> effective(List<Setting<?>> settings) {
        List<EffectiveValue> effective = new ArrayList<>();
        for (Setting<?> setting : settings) {
            Value value = values.get(setting);
            if (value != null) {
                effective.add(EffectiveValue.of(displayPrefix + setting.path(), value.content(), value.location()));
            }
        }
        return effective;
    }

    /**
     * The unparsed text of a setting and its location.
     *
     * @param text the text; null if the value is not a scalar, in which case an error has been recorded
     * @param location the location for messages, such as {@code /etc/quorate/quorate-agent.yaml:12}, {@code environment}
     *     or {@code default}
     */
    record RawValue(@Nullable String text, String location) {}
}
