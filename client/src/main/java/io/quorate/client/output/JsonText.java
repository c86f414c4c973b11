package io.quorate.client.output;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes one JSON document. Only Jackson's streaming generator is used, because its object mapper would account for a
 * third of clusterctl's startup time.
 */
public final class JsonText {
    private final JsonGenerator generator;

    private JsonText(JsonGenerator generator) {
        this.generator = generator;
    }

    /** Writes the document's content. */
    public interface Body {
        void write(JsonText json) throws IOException;
    }

    /** Returns the document as indented text that ends with a line feed. */
    public static String of(Body body) {
        StringWriter text = new StringWriter();
        try (JsonGenerator generator = new JsonFactory().createGenerator(text)) {
            generator.setPrettyPrinter(printer());
            body.write(new JsonText(generator));
        } catch (IOException failure) {
            throw new UncheckedIOException("could not write JSON to a string", failure);
        }
        return text + "\n";
    }

    private static DefaultPrettyPrinter printer() {
        DefaultIndenter indenter = new DefaultIndenter("  ", "\n");
        Separators separators =
                Separators.createDefaultInstance().withObjectFieldValueSpacing(Separators.Spacing.AFTER);
        return new DefaultPrettyPrinter(separators).withObjectIndenter(indenter).withArrayIndenter(indenter);
    }

    public void object(Body fields) throws IOException {
        generator.writeStartObject();
        fields.write(this);
        generator.writeEndObject();
    }

    public void object(String name, Body fields) throws IOException {
        generator.writeFieldName(name);
        object(fields);
    }

    public void array(Body elements) throws IOException {
        generator.writeStartArray();
        elements.write(this);
        generator.writeEndArray();
    }

    public void array(String name, Body elements) throws IOException {
        generator.writeFieldName(name);
        array(elements);
    }

    /** Writes a field whose value is an array of strings. */
    public void texts(String name, Iterable<String> values) throws IOException {
        generator.writeArrayFieldStart(name);
        for (String value : values) {
            generator.writeString(value);
        }
        generator.writeEndArray();
    }

    public void field(String name, @Nullable String value) throws IOException {
        // A null value is written as JSON null.
        generator.writeStringField(name, value);
    }

    public void field(String name, long value) throws IOException {
        generator.writeNumberField(name, value);
    }

    public void field(String name, boolean value) throws IOException {
        generator.writeBooleanField(name, value);
    }

    public void nullField(String name) throws IOException {
        generator.writeNullField(name);
    }

    /** Writes a number field, or null if the value is empty. */
    public void number(String name, Optional<? extends Number> value) throws IOException {
        if (value.isPresent()) {
            field(name, value.get().longValue());
        } else {
            nullField(name);
        }
    }

    /** Writes a boolean field, or null if the value is empty. */
    public void flag(String name, Optional<Boolean> value) throws IOException {
        if (value.isPresent()) {
            field(name, value.get().booleanValue());
        } else {
            nullField(name);
        }
    }

    /** Writes a string field, or null if the value is empty. */
    public void text(String name, Optional<String> value) throws IOException {
        field(name, value.orElse(null));
    }
}
