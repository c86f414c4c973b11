package io.quorate.agent.config;

import io.quorate.agent.config.AgentConfig.PostgresConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Checks PostgreSQL's requirements for its data directory, so that a problem is reported at agent start and not only in
 * the server log.
 */
final class DataDirectoryChecks {
    private static final Set<PosixFilePermission> TOO_OPEN = EnumSet.of(
            PosixFilePermission.GROUP_WRITE,
            PosixFilePermission.OTHERS_READ,
            PosixFilePermission.OTHERS_WRITE,
            PosixFilePermission.OTHERS_EXECUTE);

    private final Path data;
    private final Machine machine;
    private final List<String> failures = new ArrayList<>();

    DataDirectoryChecks(PostgresConfig postgres, Machine machine) {
        this.data = postgres.data();
        this.machine = machine;
    }

    List<String> run() {
        if (!Files.isDirectory(data)) {
            Paths.whyNotWritable(data, machine).ifPresent(this::fail);
            return failures;
        }
        parent();
        try {
            owner();
            if (Files.exists(data.resolve("PG_VERSION"))) {
                mode();
            }
        } catch (IOException e) {
            fail("could not check directory \"" + data + "\": " + e);
        }
        return failures;
    }

    /**
     * Checks that the parent directory is writable. A clone is created next to the data directory and then replaces it,
     * and the old directory is retained there too.
     */
    private void parent() {
        Path parent = data.getParent();
        if (parent != null && !machine.isWritable(parent)) {
            fail(
                    "parent directory \"" + parent
                            + "\" is not writable by the agent's user: change its owner (chown), because a clone is created next to the data directory and then replaces it");
        }
    }

    private void owner() throws IOException {
        int owner = machine.ownerOf(data);
        int process = machine.processUid();
        if (owner != process) {
            fail("directory \"" + data + "\" is owned by "
                    + Files.getOwner(data).getName() + " (uid " + owner + "), but the agent runs with uid " + process
                    + ": they must be the same, because PostgreSQL rejects a data directory that another user owns");
        }
    }

    private void mode() throws IOException {
        Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(data);
        if (permissions.stream().anyMatch(TOO_OPEN::contains)) {
            fail("directory \"" + data + "\" has mode " + PosixFilePermissions.toString(permissions)
                    + ", expected 0700 or 0750: run 'chmod 700 " + data + "'");
        }
    }

    private void fail(String message) {
        failures.add(Schema.POSTGRES_DATA.path() + ": " + message);
    }
}
