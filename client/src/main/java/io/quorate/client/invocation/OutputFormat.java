package io.quorate.client.invocation;

import java.util.List;
import java.util.Optional;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The format of the result on stdout. */
enum OutputFormat {
    TABLE,
    JSON,
    YAML;

    /** Parses a format name. Returns empty if the name is unknown. */
    static Optional<OutputFormat> parse(String text) {
        return switch (text) {
            case "table" -> Optional.of(TABLE);
            case "json" -> Optional.of(JSON);
            case "yaml" -> Optional.of(YAML);
            default -> Optional.empty();
        };
    }

    /** The completion candidates for {@code --output}. */
    static final class Names extends Candidates {
        Names() {
            super(List.of("table", "json", "yaml"));
        }
    }

    /** Parses the value of {@code --output}. */
    static final class Converter implements ITypeConverter<OutputFormat> {
        @Override
        public OutputFormat convert(String text) {
            return parse(text)
                    .orElseThrow(() -> new TypeConversionException("'" + text + "', expected table, json or yaml"));
        }
    }
}
