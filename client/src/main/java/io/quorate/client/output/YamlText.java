package io.quorate.client.output;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;

/** YAML with the fields of a JSON document, so that neither can have one that the other lacks. */
public final class YamlText {
    private YamlText() {}

    /** Each document begins with its marker: those of a command that goes on can be told apart. */
    public static String of(String json) {
        // Texts stay in quotes: "no", "1e3" and dates would be something else without.
        YAMLFactory factory =
                YAMLFactory.builder().disable(YAMLGenerator.Feature.SPLIT_LINES).build();
        StringWriter yaml = new StringWriter();
        try (JsonParser parser = new JsonFactory().createParser(json);
                JsonGenerator generator = factory.createGenerator(yaml)) {
            while (parser.nextToken() != null) {
                generator.copyCurrentStructure(parser);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException("writing YAML into memory", failure);
        }
        return yaml.toString();
    }
}
