package io.quorate.agent.adoption.importer;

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
 * Reads YAML as PyYAML does, which Patroni has: aliases stand for what they name, {@code <<} brings in what a section lacks, and of a key that stands
 * twice the last one counts.
 */
final class YamlEntries {
    /** Aliases can make a small file endless. */
    private static final int MOST_NODES = 10_000;

    private static final String MERGE = "<<";

    /** Matches the start of a Jinja or Go template expression or statement in a line that is no comment. */
    private static final Pattern PLACEHOLDER = Pattern.compile("^[^#]*\\{[{%]");

    private final String source;
    private final Notes notes;
    private final Map<String, Node> anchors = new HashMap<>();
    private final Map<String, Entry> entries = new LinkedHashMap<>();
    private int seen;

    /**
     * @param text of a scalar; empty for a section, a list, and a key without a value
     * @param children by their keys, of a list by {@code [0]}
     */
    private record Node(int line, Optional<String> text, Map<String, Node> children) {}

    private YamlEntries(String source, Notes notes) {
        this.source = source;
        this.notes = notes;
    }

    static Entries read(ForeignText file, Notes notes) throws ConfigException {
        return new YamlEntries(file.source(), notes).read(file.text());
    }

    private Entries read(String text) throws ConfigException {
        try (YAMLParser parser = new YAMLFactory().createParser(text)) {
            if (parser.nextToken() != null) {
                flatten("", node(parser));
                if (parser.nextToken() != null) {
                    throw problem(line(parser), "a second document begins here: allowed is one");
                }
            }
            return new Entries(entries);
        } catch (JsonProcessingException e) {
            throw notYaml(text, e);
        } catch (IOException e) {
            throw new UncheckedIOException("reading from a string", e);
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
                : new ConfigException(List.of(source + ": not YAML: " + withoutText(cause.getOriginalMessage())));
    }

    private ConfigException problem(int line, String sentence) {
        return new ConfigException(List.of(source + ":" + line + ": " + sentence));
    }

    /** The parser repeats the lines in question, further in than its own words. A password may stand there. */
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
                        "*" + parser.getText() + " stands for nothing: allowed is what has that anchor (&"
                                + parser.getText() + ") before it");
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
                        "stands twice, first at line " + earlier.line() + ": this one counts, as for Patroni");
            }
        }
        merged.forEach(children::putIfAbsent);
        return children;
    }

    /** A section, or a list of them, of which the first counts. */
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
        seen++;
        if (seen > MOST_NODES) {
            throw problem(node.line(), "more than " + MOST_NODES + " settings come before this one: allowed are fewer");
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
