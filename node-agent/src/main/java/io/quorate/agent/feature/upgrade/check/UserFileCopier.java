package io.quorate.agent.feature.upgrade.check;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/**
 * Copies the files that operators have put into a data directory, such as configuration and certificates. pg_upgrade
 * does not carry them over.
 */
public final class UserFileCopier {
    private static final Set<String> NOT_COPIED =
            Set.of("PG_VERSION", "postmaster.pid", "postmaster.opts", "current_logfiles", "delete_old_cluster.sh");
    private static final String INCLUDE_DIRECTORY_SUFFIX = ".d";
    private static final String POSTGRES_PREFIX = "pg_";
    private static final String LOG = "log";
    private static final String OLD_FILE_SUFFIX = ".old";
    /** The maximum size of a copied file. A larger file is not configuration. */
    private static final long MAX_FILE_BYTES = 1 << 20;

    private final DurableFiles writer;

    public UserFileCopier(DurableFiles writer) {
        this.writer = writer;
    }

    public void copy(Path from, Path to) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(from)) {
            for (Path entry : entries) {
                String name = String.valueOf(entry.getFileName());
                if (Files.isDirectory(entry)) {
                    if (isUserDirectory(name, to)) {
                        copyDirectory(entry, to.resolve(name));
                    }
                } else if (Files.isRegularFile(entry)
                        && !NOT_COPIED.contains(name)
                        && !name.endsWith(OLD_FILE_SUFFIX)
                        && Files.size(entry) <= MAX_FILE_BYTES) {
                    writer.write(to.resolve(name), SmallFiles.readAllBytes(entry));
                }
            }
        }
    }

    /**
     * Returns true if the directory was created by an operator. Configuration may include files from anywhere inside
     * the data directory.
     */
    private static boolean isUserDirectory(String name, Path to) {
        return name.endsWith(INCLUDE_DIRECTORY_SUFFIX)
                || (!name.startsWith(POSTGRES_PREFIX) && !name.equals(LOG) && Files.notExists(to.resolve(name)));
    }

    private void copyDirectory(Path from, Path to) throws IOException {
        if (Files.isSymbolicLink(from)) {
            // The link has the same target in the new directory.
            Files.createSymbolicLink(to, Files.readSymbolicLink(from));
        } else if (Files.isReadable(from)) {
            writer.makeDirectory(to);
            copy(from, to);
        }
    }
}
