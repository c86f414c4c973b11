package io.quorate.agent.postgres.config;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Detects edits to the files that configure an ordinary server but not this one: those in the data directory, and those
 * of the Debian cluster that has the same data directory.
 */
final class UnreadFiles {

    private static final String CONFIG = "postgresql.conf";
    private static final List<String> NAMES = List.of(CONFIG, "pg_hba.conf", "pg_ident.conf");

    private final Path data;
    private final Path debianConfiguration;

    UnreadFiles(Path data, Path debianConfiguration) {
        this.data = data;
        this.debianConfiguration = debianConfiguration;
    }

    /**
     * Returns a message for each file that was modified while the server was running. Earlier modifications do not
     * count, because clones and rewinds write these files too.
     *
     * @param inUse the files that the server does read
     */
    List<String> editedSince(Instant serverStart, Set<Path> inUse) throws IOException {
        List<Path> files = new ArrayList<>(NAMES.stream().map(data::resolve).toList());
        for (DebianServer server : DebianServer.of(debianConfiguration, data)) {
            Path directory = server.directory();
            files.add(server.unregisteredConfig());
            NAMES.forEach(name -> files.add(directory.resolve(name)));
            DebianServer.entries(directory.resolve("conf.d")).stream()
                    .filter(file -> file.toString().endsWith(".conf"))
                    .forEach(files::add);
        }
        return files.stream()
                .filter(file -> !inUse.contains(file) && file.toFile().lastModified() > serverStart.toEpochMilli())
                .map(file -> file + " was edited, but PostgreSQL does not read this file under Quorate;"
                        + " make the change with 'clusterctl settings'")
                .toList();
    }
}
