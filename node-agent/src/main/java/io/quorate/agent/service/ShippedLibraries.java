package io.quorate.agent.service;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The library with native code that sessions over PostgreSQL's socket need, from the distribution. junixsocket would unpack it into /tmp at every
 * start, and hardened hosts run nothing from there.
 */
public final class ShippedLibraries {
    /** The property that names the directory of the distribution. */
    public static final String HOME = "quorate.home";

    private static final String LIBRARY = "org.newsclub.net.unix.library.override";

    private ShippedLibraries() {}

    /** Where there is none, as in tests, it is unpacked. */
    public static void use(Path home) {
        Path directory = home.resolve("lib/" + System.getProperty("os.arch") + "-Linux-clang/jni");
        if (!Files.isDirectory(directory)) {
            return;
        }
        try (DirectoryStream<Path> libraries = Files.newDirectoryStream(directory, "libjunixsocket-native-*.so")) {
            libraries.forEach(library ->
                    System.setProperty(LIBRARY, library.toAbsolutePath().toString()));
        } catch (IOException e) {
            throw new IllegalStateException(directory + " cannot be read", e);
        }
    }

    /** The guard's program. */
    public static Path guardScript() {
        return Path.of(System.getProperty(HOME, "."), "libexec", "guard.sh");
    }
}
