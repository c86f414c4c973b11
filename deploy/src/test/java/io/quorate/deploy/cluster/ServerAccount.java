package io.quorate.deploy.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The operating system user that runs agents and servers. PostgreSQL refuses to run as root, so tests that run as root
 * use {@code postgres}, as {@code deploy/local} does.
 */
final class ServerAccount {
    private static final String OF_ROOT = "postgres";

    private ServerAccount() {}

    static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    static String name() {
        return isRoot() ? OF_ROOT : System.getProperty("user.name", "");
    }

    /** Creates a directory that this user owns. */
    static Path newDirectory(Path parent) throws IOException {
        Path directory = Files.createTempDirectory(parent, "home");
        Files.setOwner(
                directory,
                directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(name()));
        return directory;
    }

    /** Wraps a command so that it runs as this user. */
    static List<String> command(List<String> command) {
        if (!isRoot()) {
            return command;
        }
        List<String> whole =
                new ArrayList<>(List.of("setpriv", "--reuid=" + OF_ROOT, "--regid=" + OF_ROOT, "--init-groups", "--"));
        whole.addAll(command);
        return whole;
    }
}
