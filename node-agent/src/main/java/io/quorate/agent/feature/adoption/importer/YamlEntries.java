package io.quorate.agent.feature.adoption.importer;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import io.quorate.agent.config.ConfigException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads YAML in the same way as PyYAML, which Patroni uses: aliases are expanded, {@code <<} merges in the keys that a
 * section lacks, and the last of duplicate keys applies.
 */
final class YamlEntries {
    /** The maximum number of YAML nodes, because aliases can expand a small file without bound. */
    private static final int MAX_NODES = 10_000;

    private static final String MERGE = "<<";

    /** Matches the start of a Jinja or Go template expression or statement in a line that is no comment. */
    private static final Pattern PLACEHOLDER = Pattern.compile("^[^#]*\\{[{%]");

    private final String source;
    private final ImportMessages notes;
    private final Map<String, Node> anchors = new HashMap<>();
    private final Map<String, Entry> entries = new LinkedHashMap<>();
    private int nodeCount;

    /**
     * A parsed YAML node.
     *
     * @param text the value of a scalar; empty for a section, a list, or a key without a value
     * @param children the child nodes by key; list items have keys such as {@code [0]}
     */
    private record Node(int line, Optional<String> text, Map<String, Node> children) {}

    private YamlEntries(String source, ImportMessages notes) {
        this.source = source;
        this.notes = notes;
    }

    static Entries read(ImportSource file, ImportMessages notes) throws ConfigException {
        return new YamlEntries(file.source(), notes).read(file.text());
    }

    private Entries read(String text) throws ConfigException {
        try (YAMLParser parser = new YAMLFactory().createParser(text)) {
            if (parser.nextToken() != null) {
                flatten("", node(parser));
                if (parser.nextToken() != null) {
                    throw problem(line(parser), "a second YAML document starts here: expected a single document");
                }
            }
            return new Entries(entries);
        } catch (JsonProcessingException e) {
            throw notYaml(text, e);
        } catch (IOException e) {
            throw new UncheckedIOException("could not read YAML from a string", e);
        }
    }

    private ConfigException notYaml(String text, JsonProcessingException cause) {
        List<String> lines = text.lines().toList();
        int failedAt = cause.getLocation() == null ? 0 : cause.getLocation().getLineNr();
        // The parser may report the line of the last token before the one that it could not read.
        for (int number = Math.max(1, failedAt); number <= Math.min(lines.size(), failedAt + 1); number++) {
            if (PLACEHOLDER.matcher(lines.get(number - 1)).find()) {
                return problem(
                        number,
                        "the file is a template with placeholders ({{ ... }} or {% ... %}): expected the rendered file that Patroni reads on the node");
            }
        }
        // Jackson names the class and the content of the token that it found instead of a key.
        return cause.getOriginalMessage().startsWith("Expected a field name")
                ? problem(failedAt, "a list or a section is used as a key: expected the name of a setting")
                : new ConfigException(List.of(source + ": invalid YAML: " + withoutText(cause.getOriginalMessage())));
    }

    private ConfigException problem(int line, String sentence) {
        return new ConfigException(List.of(source + ":" + line + ": " + sentence));
    }

    /**
     * Removes the quoted source lines from a parser message, because they may contain a password. The parser indents
     * them further than its own text.
     */
    private static String withoutText(String message) {
        return message.lines()
                .filter(line -> !line.startsWith("    ") && !line.isBlank())
                .map(String::strip)
                .collect(Collectors.joining(" "))
                .replace("in 'reader', line", "at line");
    }

    private Node node(YAMLParser parser) throws IOException, ConfigException {
        int line = line(parser);
        if (parser.isCurrentAlias()) {
            Node named = anchors.get(parser.getText());
            if (named == null) {
                throw problem(
                        line,
                        "undefined alias *" + parser.getText() + ": expected an anchor &" + parser.getText()
                                + " earlier in the file");
            }
            return named;
        }
        String anchor = parser.getObjectId();
        Node node = switch (parser.currentToken()) {
            case START_OBJECT -> new Node(line, Optional.empty(), section(parser));
            case START_ARRAY -> new Node(line, Optional.empty(), list(parser));
            case VALUE_NULL -> new Node(line, Optional.empty(), Map.of());
            default -> new Node(line, Optional.of(parser.getText()), Map.of());
        };
        if (anchor != null) {
            anchors.put(anchor, node);
        }
        return node;
    }

    private Map<String, Node> section(YAMLParser parser) throws IOException, ConfigException {
        Map<String, Node> children = new LinkedHashMap<>();
        Map<String, Node> merged = new LinkedHashMap<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String key = parser.currentName();
            int line = line(parser);
            parser.nextToken();
            Node value = node(parser);
            if (key.equals(MERGE)) {
                merge(value, merged);
                continue;
            }
            Node earlier = children.put(key, value);
            if (earlier != null) {
                notes.remark(
                        new Entry(source, line, key, ""),
                        "duplicate key, first defined at line " + earlier.line()
                                + ": the later value is used, as in Patroni");
            }
        }
        merged.forEach(children::putIfAbsent);
        return children;
    }

    /** Merges a section or a list of sections. In a list, the first section that defines a key takes precedence. */
    private static void merge(Node value, Map<String, Node> merged) {
        value.children().forEach((key, child) -> {
            if (key.startsWith("[")) {
                child.children().forEach(merged::putIfAbsent);
            } else {
                merged.putIfAbsent(key, child);
            }
        });
    }

    private Map<String, Node> list(YAMLParser parser) throws IOException, ConfigException {
        Map<String, Node> children = new LinkedHashMap<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            children.put("[" + children.size() + "]", node(parser));
        }
        return children;
    }

    private void flatten(String name, Node node) throws ConfigException {
        nodeCount++;
        if (nodeCount > MAX_NODES) {
            throw problem(node.line(), "too many settings: expected at most " + MAX_NODES);
        }
        if (node.children().isEmpty()) {
            String text = node.text().orElse("");
            entries.put(
                    name, new Entry(source, node.line(), name, text, node.text().isEmpty()));
        }
        for (Map.Entry<String, Node> child : node.children().entrySet()) {
            String key = child.getKey();
            flatten(name.isEmpty() || key.startsWith("[") ? name + key : name + "." + key, child.getValue());
        }
    }

    private static int line(YAMLParser parser) {
        return parser.currentTokenLocation().getLineNr();
    }
}
