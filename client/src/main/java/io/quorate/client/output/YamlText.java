package io.quorate.client.output;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;

/** Converts a JSON document to YAML, so that both formats always have the same fields. */
public final class YamlText {
    private YamlText() {}

    /**
     * Converts the JSON text. Each document starts with a {@code ---} marker, so that the documents of a continuously
     * running command can be separated.
     */
    public static String of(String json) {
        // Strings stay quoted, because YAML would read "no", "1e3" and dates as other types.
        YAMLFactory factory =
                YAMLFactory.builder().disable(YAMLGenerator.Feature.SPLIT_LINES).build();
        StringWriter yaml = new StringWriter();
        try (JsonParser parser = new JsonFactory().createParser(json);
                JsonGenerator generator = factory.createGenerator(yaml)) {
            while (parser.nextToken() != null) {
                generator.copyCurrentStructure(parser);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException("could not write YAML to a string", failure);
        }
        return yaml.toString();
    }
}
