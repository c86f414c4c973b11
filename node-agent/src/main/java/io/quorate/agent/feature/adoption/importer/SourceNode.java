package io.quorate.agent.feature.adoption.importer;

import io.quorate.agent.config.ConfigException;
import java.util.Map;
import java.util.Optional;

/**
 * An imported node together with the file that it comes from.
 *
 * @param entries all settings of the file, by the names that the other program uses
 */
record SourceNode(ImportSource file, Imported.Node node, Map<String, Entry> entries) {
    static SourceNode of(ImportSource file, Imported.Node node) throws ConfigException {
        Entries entries = file.isAssignments() ? RepmgrText.read(file) : YamlEntries.read(file, new ImportMessages());
        return new SourceNode(file, node, entries.remaining());
    }

    Optional<String> value(String name) {
        return Optional.ofNullable(entries.get(name)).map(entry -> entry.text().strip());
    }
}
