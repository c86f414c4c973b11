package io.quorate.agent.feature.adoption.importer;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** A table that explains what replaces the settings that have no direct equivalent in Quorate. */
final class Replacements {
    private static final String ANY = "*";
    private static final int MAX_NAMES = 10;

    private final Map<String, String> sentences = new LinkedHashMap<>();

    /**
     * Parses the table.
     *
     * @param table lines of the form {@code name, name = sentence}. A name also matches the settings in its section,
     *     and a trailing {@code *} matches every name with that prefix. The first match applies
     */
    Replacements(String table) {
        table.lines().forEach(line -> {
            int equals = line.indexOf(" = ");
            for (String name : line.substring(0, equals).split(", ", -1)) {
                sentences.put(name, line.substring(equals + 3));
            }
        });
    }

    /** Returns true if the table has an entry for each of the given settings. */
    boolean coversAll(Map<String, Entry> remaining) {
        return remaining.keySet().stream().allMatch(name -> key(name).isPresent());
    }

    /**
     * Adds one remark for each group of settings that share the same explanation.
     *
     * @param remaining the settings that were not imported, by the names that the table uses
     */
    void addRemarks(Map<String, Entry> remaining, ImportMessages notes) {
        Map<String, Entry> first = new LinkedHashMap<>();
        Map<String, Set<String>> names = new HashMap<>();
        remaining.forEach((name, entry) -> {
            Optional<String> key = key(name);
            String sentence = key.map(sentences::get).orElse("unknown setting, which has no equivalent in Quorate");
            first.putIfAbsent(sentence, entry);
            names.computeIfAbsent(sentence, each -> new LinkedHashSet<>())
                    .add(displayName(entry, name, key.orElse(name)));
        });
        first.forEach((sentence, entry) -> notes.remark(
                new Entry(entry.source(), entry.line(), joined(names.getOrDefault(sentence, Set.of())), ""), sentence));
    }

    /** Returns what replaces a setting, or empty if the table does not have it. */
    Optional<String> explanation(String name) {
        return key(name).map(sentences::get);
    }

    private static String joined(Set<String> names) {
        String first = names.stream().limit(MAX_NAMES).collect(Collectors.joining(", "));
        return names.size() <= MAX_NAMES ? first : first + " and " + (names.size() - MAX_NAMES) + " more";
    }

    private Optional<String> key(String name) {
        return sentences.keySet().stream().filter(key -> covers(key, name)).findFirst();
    }

    private static boolean covers(String key, String name) {
        return key.endsWith(ANY)
                ? name.startsWith(key.substring(0, key.length() - 1))
                : name.equals(key) || name.startsWith(key + ".") || name.startsWith(key + "[");
    }

    /** Returns the name to report, which is that of the matching section instead of the individual setting. */
    private static String displayName(Entry entry, String name, String key) {
        String before = entry.name().substring(0, entry.name().length() - name.length());
        return before + (key.endsWith(ANY) ? name : key);
    }
}
