package io.quorate.deploy.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The operating system user that runs agents and servers. PostgreSQL refuses to run as root, so tests that run as root
 * use {@code postgres}, as {@code deploy/local} does.
 */
public final class ServerAccount {
    private static final String USER_INSTEAD_OF_ROOT = "postgres";

    private ServerAccount() {}

    static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    public static String name() {
        return isRoot() ? USER_INSTEAD_OF_ROOT : System.getProperty("user.name", "");
    }

    /** Creates a directory that this user owns. */
    public static Path newDirectory(Path parent) throws IOException {
        Path directory = Files.createTempDirectory(parent, "home");
        Files.setOwner(
                directory,
                directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(name()));
        return directory;
    }

    /** Wraps a command so that it runs as this user. */
    public static List<String> command(List<String> command) {
        if (!isRoot()) {
            return command;
        }
        List<String> wrapped = new ArrayList<>(List.of(
                "setpriv",
                "--reuid=" + USER_INSTEAD_OF_ROOT,
                "--regid=" + USER_INSTEAD_OF_ROOT,
                "--init-groups",
                "--"));
        wrapped.addAll(command);
        return wrapped;
    }
}
