package io.quorate.agent.adoption.importer;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** What a file says, in its order. Each setting is taken out by who understands it. */
final class Entries {
    private final Map<String, Entry> entries;

    /** @param entries by their names in this file or section: {@code a.b} of a section, {@code a[0]} of a list */
    Entries(Map<String, Entry> entries) {
        this.entries = new LinkedHashMap<>(entries);
    }

    /** Empty also for a key without a value. */
    Optional<Entry> take(String name) {
        return Optional.ofNullable(entries.remove(name)).filter(entry -> !entry.isBare());
    }

    /** Takes all of a section or list, by the rest of their names, with keys that have no value. */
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

    /** Leaves out what says nothing. */
    void dropBelow(String name, Predicate<Entry> isEmpty) {
        entries.entrySet().removeIf(each -> each.getKey().startsWith(name + ".") && isEmpty.test(each.getValue()));
    }

    /** Is there such a setting, or section? */
    boolean has(String name) {
        return entries.keySet().stream()
                .anyMatch(key -> key.equals(name) || key.startsWith(name + ".") || key.startsWith(name + "["));
    }

    /** What an environment says in the place of the file. */
    void replace(String name, Entry entry) {
        entries.put(name, entry);
    }

    /** What nobody has taken, by the names in this section. */
    Map<String, Entry> rest() {
        Map<String, Entry> rest = new LinkedHashMap<>(entries);
        rest.values().removeIf(Entry::isBare);
        return rest;
    }

    Optional<Entry> first() {
        return entries.values().stream().findFirst();
    }
}
