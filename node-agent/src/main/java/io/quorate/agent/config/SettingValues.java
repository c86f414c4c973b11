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

    private record Value(Object content, String place) {}

    private final String source;
    private final String displayPrefix;
    private final Problems problems;
    private final Map<Setting<?>, Value> values = new LinkedHashMap<>();
    private final Set<Setting<?>> broken = new HashSet<>();

    /**
     * Creates an empty set of values.
     *
     * @param source the location to report for a setting that is missing
     */
    SettingValues(String source, String displayPrefix, Problems problems) {
        this.source = source;
        this.displayPrefix = displayPrefix;
        this.problems = problems;
    }

    void readAll(List<Setting<?>> settings, Map<String, Found> texts) {
        settings.forEach(setting -> {
            Found found = texts.get(setting.path());
            if (found != null) {
                read(setting, found);
            } else if (setting.presence() == Setting.Presence.DEFAULTED) {
                read(setting, new Found(setting.defaultText(), DEFAULT));
            } else if (setting.presence() == Setting.Presence.REQUIRED) {
                problems.add(
                        source,
                        displayPrefix + setting.path(),
                        "the setting is missing: expected " + setting.format().allowed());
            }
        });
    }

    private <T> void read(Setting<T> setting, Found found) {
        String text = found.text();
        if (text == null) {
            broken.add(setting);
            return;
        }
        try {
            values.put(setting, new Value(setting.format().read(text), found.place()));
        } catch (IllegalArgumentException | ArithmeticException e) {
            broken.add(setting);
            problems.add(
                    found.place(),
                    displayPrefix + setting.path(),
                    "invalid value \"" + text + "\": expected " + setting.format().allowed());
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
     * {@link Problems#throwIfAny}.
     */
    <T> T get(Setting<T> setting) {
        return find(setting)
                .orElseThrow(
                        () -> new IllegalStateException("setting " + setting.path() + " has no value, but no error was recorded"));
    }

    boolean isWritten(Setting<?> setting) {
        Value value = values.get(setting);
        return value != null && !value.place().equals(DEFAULT);
    }

    /** Returns true if the setting was not specified at all. An invalid value does not count as missing. */
    boolean isMissing(Setting<?> setting) {
        return !values.containsKey(setting) && !broken.contains(setting);
    }

    void complain(Setting<?> setting, String sentence) {
        Value value = values.get(setting);
        String place = value == null || value.place().equals(DEFAULT) ? source : value.place();
        problems.add(place, displayPrefix + setting.path(), sentence);
    }

    /** Returns the effective values of the given settings in the same order, omitting settings that have no value. */
    List<EffectiveValue> effective(List<Setting<?>> settings) {
        List<EffectiveValue> effective = new ArrayList<>();
        for (Setting<?> setting : settings) {
            Value value = values.get(setting);
            if (value != null) {
                effective.add(EffectiveValue.of(displayPrefix + setting.path(), value.content(), value.place()));
            }
        }
        return effective;
    }

    /**
     * The unparsed text of a setting and its location.
     *
     * @param text the text; null if the value is not a scalar, in which case an error has been recorded
     * @param place the location for messages, such as {@code /etc/quorate/quorate-agent.yaml:12}, {@code environment}
     *     or {@code default}
     */
    record Found(@Nullable String text, String place) {}
}
