package io.quorate.agent.config;

import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Defines and checks the password files, which are identical on every node. They are created once, together with the
 * cluster, and the agents only read them.
 */
public final class SecretFiles {
    /** The password file of the role that standbys connect as. */
    public static final String REPLICATION = "replication.password";

    /** The password file of the application role. */
    public static final String APPLICATION = "application.password";

    public static final List<String> NAMES = List.of(REPLICATION, APPLICATION);

    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rw-------");

    private SecretFiles() {}

    /** Returns the problems with the password files in the directory, each in the form {@code prefix: message}. */
    static List<String> failures(Path directory, String prefix) {
        List<String> failures = new ArrayList<>();
        NAMES.forEach(name -> failure(directory.resolve(name)).forEach(text -> failures.add(prefix + ": " + text)));
        return failures;
    }

    private static List<String> failure(Path file) {
        if (!Files.exists(file)) {
            return List.of("password file \"" + file
                    + "\" does not exist: copy it from another node. For a new cluster, create it once with"
                    + " 'quorate-agent secrets --directory " + file.getParent()
                    + "', and copy the files to every node");
        }
        if (!Files.isReadable(file)) {
            return List.of(
                    "password file \"" + file + "\" is not readable by the agent's user: change its owner (chown)");
        }
        try {
            Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(file);
            if (!OWNER_ONLY.containsAll(permissions)) {
                return List.of("password file \"" + file + "\" has mode " + PosixFilePermissions.toString(permissions)
                        + ", expected 0600: run 'chmod 600 " + file + "'");
            }
            return RawText.read(file).isBlank()
                    ? List.of("password file \"" + file
                            + "\" is empty: remove it, and create it again with 'quorate-agent secrets'")
                    : List.of();
        } catch (IOException e) {
            return List.of("could not check password file \"" + file + "\": " + e);
        }
    }
}
