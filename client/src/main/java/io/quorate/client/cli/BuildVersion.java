package io.quorate.client.cli;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Reads the version that the build writes into the resource {@code version.txt} next to this class. */
final class BuildVersion {
    private BuildVersion() {}

    static String read() {
        try (InputStream text = requireNonNull(BuildVersion.class.getResourceAsStream("version.txt"), "version.txt")) {
            return new String(text.readAllBytes(), StandardCharsets.UTF_8).strip();
        } catch (IOException failure) {
            throw new UncheckedIOException("could not read version.txt from the clusterctl jar", failure);
        }
    }
}
