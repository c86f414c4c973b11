package io.quorate.client.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;

/** Compares the Java API with the output of {@code javap -protected} for the released versions. Never remove a line from that list. */
class ReleasedApiTest {
    private static final Path RELEASED = Path.of("src/test/resources/released-api.txt");
    private static final Pattern TYPE = Pattern.compile("(?:class|interface) ([\\w.$]+)");

    @Test
    void every_released_signature_exists() throws IOException {
        String released = Files.readString(RELEASED);
        List<String> arguments =
                new ArrayList<>(List.of("-protected", "-cp", System.getProperty("java.class.path", "")));
        TYPE.matcher(released).results().forEach(type -> arguments.add(type.group(1)));
        StringWriter current = new StringWriter();
        PrintWriter output = new PrintWriter(current);

        ToolProvider.findFirst("javap").orElseThrow().run(output, output, arguments.toArray(String[]::new));

        List<String> missing = signatures(released);
        assertThat(missing).isNotEmpty();
        missing.removeAll(signatures(current.toString()));
        assertThat(missing)
                .as("released signatures that were changed or removed")
                .isEmpty();
    }

    /** Returns the declaration of each type, and each member together with the declaration of its type. */
    private static List<String> signatures(String listing) {
        List<String> signatures = new ArrayList<>();
        String type = "";
        for (String line : listing.lines().toList()) {
            if (line.endsWith("{")) {
                type = line;
                signatures.add(type);
            } else if (line.endsWith(";")) {
                signatures.add(type + line);
            }
        }
        return signatures;
    }
}
