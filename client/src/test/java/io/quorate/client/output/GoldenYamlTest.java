package io.quorate.client.output;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that every JSON golden file converts to equivalent YAML. A few YAML outputs are also kept as golden files for
 * review.
 */
class GoldenYamlTest {
    static Stream<String> pictures() throws IOException {
        return Golden.names().filter(name -> name.endsWith(".json"));
    }

    @ParameterizedTest
    @MethodSource("pictures")
    void the_yaml_is_equivalent_to_the_json(String name) throws IOException {
        String json = Golden.read(name);

        assertThat(documents(new YAMLMapper(), YamlText.of(json)))
                .isNotEmpty()
                .isEqualTo(documents(new ObjectMapper(), json));
    }

    @ParameterizedTest
    @ValueSource(strings = {"status-node-lost", "events", "history-empty", "restart"})
    void the_yaml_matches_the_golden_file(String name) throws IOException {
        Golden.check(name + ".yaml", YamlText.of(Golden.read(name + ".json")));
    }

    private static List<JsonNode> documents(ObjectMapper mapper, String text) throws IOException {
        // Create the parser explicitly. Otherwise Jackson would read an array as a sequence of documents.
        try (JsonParser parser = mapper.createParser(text);
                MappingIterator<JsonNode> all = mapper.readValues(parser, JsonNode.class)) {
            return all.readAll();
        }
    }
}
