package io.quorate.agent.config;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The replication slots of an adopted server for which the operator has made a choice.
 *
 * @param keep the slots that become permanent
 * @param drop the slots that are dropped
 */
public record SlotLists(Set<String> keep, Set<String> drop) {
    public SlotLists {
        keep = Set.copyOf(keep);
        drop = Set.copyOf(drop);
    }

    static SlotLists of(SettingValues values) {
        return new SlotLists(
                values.find(Schema.POSTGRES_KEEP_SLOTS).map(SlotLists::names).orElse(Set.of()),
                values.find(Schema.POSTGRES_DROP_SLOTS).map(SlotLists::names).orElse(Set.of()));
    }

    /** Returns the lists that are not empty as settings of the agent configuration file, by path. */
    public Map<String, String> asSettings() {
        Map<String, String> settings = new TreeMap<>(Map.of(
                Schema.POSTGRES_KEEP_SLOTS.path(), String.join(",", new TreeSet<>(keep)),
                Schema.POSTGRES_DROP_SLOTS.path(), String.join(",", new TreeSet<>(drop))));
        settings.values().removeIf(String::isEmpty);
        return settings;
    }

    /**
     * Returns the list in sorted order and without spaces.
     *
     * @throws IllegalArgumentException if an element is not a valid slot name
     */
    static String normalize(String list) {
        Set<String> names = names(list);
        if (!names.stream().allMatch(name -> name.matches("[a-z0-9_]{1,63}"))) {
            throw new IllegalArgumentException(list);
        }
        return String.join(",", names);
    }

    private static Set<String> names(String list) {
        return new TreeSet<>(Stream.of(list.split(",", -1)).map(String::strip).toList());
    }
}
