package io.quorate.agent.app.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import picocli.CommandLine.IVersionProvider;

/** Provides the version number of this build. */
public final class Version implements IVersionProvider {
    /** The resource to which the build writes its version. */
    private static final String RESOURCE = "version.txt";

    @Override
    public String[] getVersion() {
        return new String[] {"quorate-agent " + number() + " (Java " + Runtime.version() + ")"};
    }

    public static String number() {
        try (InputStream text = requireNonNull(Version.class.getResourceAsStream(RESOURCE), RESOURCE)) {
            return new String(text.readAllBytes(), UTF_8).strip();
        } catch (IOException e) {
            throw new UncheckedIOException("could not read resource " + RESOURCE, e);
        }
    }
}
