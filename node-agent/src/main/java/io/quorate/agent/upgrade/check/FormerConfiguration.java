package io.quorate.agent.upgrade.check;

import io.quorate.agent.os.DurableFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/**
 * Copies the files that operators have put into a data directory, such as configuration and certificates. pg_upgrade
 * does not carry them over.
 */
public final class FormerConfiguration {
    private static final Set<String> PASSING =
            Set.of("PG_VERSION", "postmaster.pid", "postmaster.opts", "current_logfiles", "delete_old_cluster.sh");
    private static final String INCLUDED = ".d";
    private static final String OF_POSTGRES = "pg_";
    private static final String LOG = "log";
    private static final String LEFT = ".old";
    /** The maximum size of a copied file. A larger file is not configuration. */
    private static final long LONGEST = 1 << 20;

    private final DurableFiles writer;

    public FormerConfiguration(DurableFiles writer) {
        this.writer = writer;
    }

    public void copy(Path from, Path to) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(from)) {
            for (Path entry : entries) {
                String name = String.valueOf(entry.getFileName());
                if (Files.isDirectory(entry)) {
                    if (isOfPeople(name, to)) {
                        copyDirectory(entry, to.resolve(name));
                    }
                } else if (Files.isRegularFile(entry)
                        && !PASSING.contains(name)
                        && !name.endsWith(LEFT)
                        && Files.size(entry) <= LONGEST) {
                    writer.write(to.resolve(name), Files.readAllBytes(entry));
                }
            }
        }
    }

    /**
     * Returns true if the directory was created by an operator. Configuration may include files from anywhere inside
     * the data directory.
     */
    private static boolean isOfPeople(String name, Path to) {
        return name.endsWith(INCLUDED)
                || (!name.startsWith(OF_POSTGRES) && !name.equals(LOG) && Files.notExists(to.resolve(name)));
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
