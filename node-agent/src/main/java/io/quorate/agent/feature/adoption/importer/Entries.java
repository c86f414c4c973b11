package io.quorate.agent.feature.adoption.importer;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** The settings of an imported file, in file order. Each setting is removed by the code that converts it. */
final class Entries {
    private final Map<String, Entry> entries;

    /**
     * Creates a mutable copy of the given settings.
     *
     * @param entries the settings by their names within this file or section: {@code a.b} for a section, {@code a[0]}
     *     for a list
     */
    Entries(Map<String, Entry> entries) {
        this.entries = new LinkedHashMap<>(entries);
    }

    /** Removes and returns a setting. Returns empty if it is missing or has no value. */
    Optional<Entry> take(String name) {
        return Optional.ofNullable(entries.remove(name)).filter(entry -> !entry.isBare());
    }

    /**
     * Removes and returns all settings of a section or list, keyed by the rest of their names. Keys without a value are
     * included.
     */
    Map<String, Entry> takeBelow(String name) {
        Map<String, Entry> found = new LinkedHashMap<>();
        entries.forEach((key, entry) -> {
            if (key.startsWith(name + ".")) {
                found.put(key.substring(name.length() + 1), entry);
            } else if (key.startsWith(name + "[")) {
                found.put(key.substring(name.length()), entry);
            }
        });
        entries.values().removeAll(found.values());
        return found;
    }

    /** Discards the settings of a section that {@code isEmpty} identifies as having no effect. */
    void dropBelow(String name, Predicate<Entry> isEmpty) {
        entries.entrySet().removeIf(each -> each.getKey().startsWith(name + ".") && isEmpty.test(each.getValue()));
    }

    /** Returns true if a setting or section with this name exists. */
    boolean has(String name) {
        return entries.keySet().stream()
                .anyMatch(key -> key.equals(name) || key.startsWith(name + ".") || key.startsWith(name + "["));
    }

    /** Overrides a setting of the file with a value from the environment. */
    void replace(String name, Entry entry) {
        entries.put(name, entry);
    }

    /** Returns the settings that have not been taken, by their names within this section. */
    Map<String, Entry> remaining() {
        Map<String, Entry> remaining = new LinkedHashMap<>(entries);
        remaining.values().removeIf(Entry::isBare);
        return remaining;
    }

    Optional<Entry> first() {
        return entries.values().stream().findFirst();
    }
}
