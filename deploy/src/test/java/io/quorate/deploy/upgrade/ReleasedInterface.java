package io.quorate.deploy.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * Reads the lists of everything that scripts and programs can use in the released versions. Each line of a list has a kind and a
 * name. Never remove a line: a name that was released must keep working.
 */
final class ReleasedInterface {
    private static final List<String> VERSIONS = List.of("d5d084c2", "136a7c00", "65bcf0be", "a04d9285", "281157ee");

    /** The first word of a line. */
    enum Kind {
        COMMAND,
        FLAG,
        JSON,
        METRIC,
        PROTO,
        ROUTE,
        RPC
    }

    private ReleasedInterface() {}

    /** Returns the names of one kind that any version has released. */
    static List<String> names(Kind kind) {
        return VERSIONS.stream()
                .flatMap(version -> names(version, kind).stream())
                .distinct()
                .toList();
    }

    /** Returns one version's names of one kind. Fails if the list has a line of an unknown kind, which no test would check. */
    static List<String> names(String version, Kind kind) {
        String resource = "/released/" + version + "-surface.txt";
        try (InputStream list = Objects.requireNonNull(ReleasedInterface.class.getResourceAsStream(resource))) {
            List<String> names = new String(list.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> line.split(" ", 2))
                    .filter(words -> Kind.valueOf(words[0].toUpperCase(Locale.ROOT)) == kind)
                    .map(words -> words[1])
                    .toList();
            assertThat(names).as("released names of kind " + kind).isNotEmpty();
            return names;
        } catch (IOException e) {
            throw new UncheckedIOException("could not read " + resource, e);
        }
    }
}
