package io.quorate.agent.config;

import io.quorate.agent.config.SettingValues.RawValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Extracts the raw values of known settings from a section of a YAML document, and reports every unknown key. */
final class SectionReader {
    private final String source;
    private final List<Setting<?>> settings;
    private final String displayPrefix;
    private final Set<String> ignoredKeys;
    private final ConfigErrors problems;

    /**
     * Creates a reader for the given settings.
     *
     * @param displayPrefix the prefix for paths in messages, such as {@code peers[0].}
     * @param ignoredKeys top-level keys that other code reads, and that are therefore not reported as unknown
     */
    SectionReader(
            String source,
            List<Setting<?>> settings,
            String displayPrefix,
            Set<String> ignoredKeys,
            ConfigErrors problems) {
        this.source = source;
        this.settings = settings;
        this.displayPrefix = displayPrefix;
        this.ignoredKeys = ignoredKeys;
        this.problems = problems;
    }

    /** Returns the raw values by setting path. */
    Map<String, RawValue> read(YamlNode.Section section) {
        Map<String, RawValue> found = new LinkedHashMap<>();
        readInto(found, section, "");
        return found;
    }

    private void readInto(Map<String, RawValue> found, YamlNode.Section section, String prefix) {
        section.entries().forEach((key, node) -> {
            String path = prefix + key;
            Optional<Setting<?>> setting =
                    settings.stream().filter(known -> known.path().equals(path)).findFirst();
            if (setting.isPresent()) {
                found.put(path, new RawValue(scalar(setting.get(), node), location(node)));
            } else if (!Schema.within(settings, path + ".").isEmpty()) {
                nested(found, node, path);
            } else if (!prefix.isEmpty() || !ignoredKeys.contains(key)) {
                reportError(node, path, unknown(key, prefix));
            }
        });
    }

    private @Nullable String scalar(Setting<?> setting, YamlNode node) {
        if (node instanceof YamlNode.Scalar scalar) {
            return scalar.text();
        }
        String hint = node instanceof YamlNode.Empty ? "; omit the key to use the default" : "";
        reportError(
                node,
                setting.path(),
                "the value is " + node.description() + ": expected "
                        + setting.format().expected() + hint);
        return null;
    }

    private void nested(Map<String, RawValue> found, YamlNode node, String path) {
        if (node instanceof YamlNode.Section section) {
            readInto(found, section, path + ".");
        } else if (!(node instanceof YamlNode.Empty)) {
            reportError(
                    node,
                    path,
                    "the value is " + node.description() + ": expected a section with the keys "
                            + String.join(
                                    ", ", Schema.within(settings, path + ".").keySet()));
        }
    }

    private String unknown(String key, String prefix) {
        Set<String> here = new TreeSet<>();
        Schema.within(settings, prefix).keySet().forEach(path -> here.add(path.replaceFirst("\\..*", "")));
        if (prefix.isEmpty()) {
            here.addAll(ignoredKeys);
        }
        Optional<String> near = NearMiss.of(key, here).map(prefix::concat).or(() -> findInOtherSection(key));
        return "unknown setting"
                + near.map(path -> ": did you mean " + displayPrefix + path + "?")
                        .orElse(": expected one of " + String.join(", ", here));
    }

    private Optional<String> findInOtherSection(String key) {
        List<String> ends = new ArrayList<>();
        settings.stream()
                .map(Setting::path)
                .filter(path -> path.endsWith("." + key))
                .forEach(ends::add);
        return ends.size() == 1 ? Optional.of(ends.get(0)) : Optional.empty();
    }

    private void reportError(YamlNode node, String path, String message) {
        problems.add(location(node), displayPrefix + path, message);
    }

    private String location(YamlNode node) {
        return source + ":" + node.line();
    }
}
