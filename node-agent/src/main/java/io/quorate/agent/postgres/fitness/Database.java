package io.quorate.agent.postgres.fitness;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A row of pg_database.
 *
 * @param rowVersion changes with every command that alters the row
 * @param directory the database's directory in its default tablespace, relative to the data directory
 * @param locale the locale of the default collation
 * @param version the recorded version of the default collation
 */
record Database(
        String oid,
        String name,
        String rowVersion,
        String directory,
        String collate,
        String ctype,
        SortLocale locale,
        Optional<String> version) {

    /** Returns the locales without which a login fails. */
    List<SortLocale> locales() {
        return List.of(SortLocale.ofLibc(collate), SortLocale.ofLibc(ctype), locale);
    }

    /** Returns the files that every login reads first, and that stay unchanged in normal operation. */
    List<Path> firstFiles(Path data) {
        return Stream.of("PG_VERSION", "pg_filenode.map")
                .map(data.resolve(directory)::resolve)
                .toList();
    }
}
