package io.quorate.agent.config;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Parses one YAML document into nodes that record their line numbers. Jackson's own tree model would lose the line
 * numbers and stop at the first duplicate key.
 */
final class YamlReader {
    private final String source;
    private final ConfigErrors problems;

    /**
     * Creates a reader that records errors in {@code problems}.
     *
     * @param source the name of the input in messages, such as a file or an environment variable
     */
    YamlReader(String source, ConfigErrors problems) {
        this.source = source;
        this.problems = problems;
    }

    /**
     * Parses the document. Returns empty if it has no content, or if it is invalid, in which case an error has been
     * recorded.
     */
    Optional<YamlNode> read(String text) {
        try (YAMLParser parser = new YAMLFactory().createParser(text)) {
            if (parser.nextToken() == null) {
                return Optional.empty();
            }
            YamlNode root = node(parser);
            if (parser.nextToken() != null) {
                problems.add(source + ":" + line(parser), "", "a second YAML document starts here: expected only one");
            }
            return Optional.of(root);
        } catch (JsonProcessingException e) {
            problems.add(source, "", "invalid YAML: " + firstLines(e.getOriginalMessage()));
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("could not read YAML from a string", e);
        }
    }

    private YamlNode node(YAMLParser parser) throws IOException {
        int line = line(parser);
        if (parser.isCurrentAlias()) {
            problems.add(
                    source + ":" + line,
                    "",
                    "YAML aliases (*" + parser.getText() + ") are not supported: specify the value directly");
            return new YamlNode.Empty(line);
        }
        return switch (parser.currentToken()) {
            case START_OBJECT -> section(parser, line);
            case START_ARRAY -> sequence(parser, line);
            case VALUE_NULL -> new YamlNode.Empty(line);
            default -> new YamlNode.Scalar(line, parser.getText());
        };
    }

    private YamlNode section(YAMLParser parser, int line) throws IOException {
        Map<String, YamlNode> entries = new LinkedHashMap<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String key = parser.currentName();
            int keyLine = line(parser);
            parser.nextToken();
            YamlNode value = node(parser);
            YamlNode earlier = entries.putIfAbsent(key, value);
            if (earlier != null) {
                problems.add(source + ":" + keyLine, key, "duplicate key, first specified at line " + earlier.line());
            }
        }
        return new YamlNode.Section(line, entries);
    }

    private YamlNode sequence(YAMLParser parser, int line) throws IOException {
        List<YamlNode> items = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            items.add(node(parser));
        }
        return new YamlNode.Sequence(line, items);
    }

    private static int line(YAMLParser parser) {
        return parser.currentTokenLocation().getLineNr();
    }

    /**
     * Returns the first lines of the parser's message. They contain the position of the error, which is more accurate
     * than Jackson's current position.
     */
    private static String firstLines(String message) {
        return message.lines()
                // The indented lines quote the file, whose comments may contain secrets.
                .filter(text -> !text.startsWith("    "))
                .map(String::strip)
                .filter(text -> !text.isEmpty())
                .limit(4)
                .collect(Collectors.joining(" "))
                .replace("in 'reader', line", "at line");
    }
}
