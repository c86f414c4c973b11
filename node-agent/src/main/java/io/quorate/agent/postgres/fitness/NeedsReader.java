package io.quorate.agent.postgres.fitness;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads what one database needs from its catalogs, and records what the server says about the locales in use. */
final class NeedsReader {

    /** No statement starts after this time, because CREATE DATABASE waits only 5 s for the sessions in its template. */
    private static final Duration LIMIT = Duration.ofMillis(1500);

    private static final Duration PROGRAM_LIMIT = Duration.ofSeconds(5);

    private static final String DATABASE =
            "SELECT current_setting('dynamic_library_path'), EXISTS (SELECT FROM pg_ts_dict WHERE oid >= 16384::oid)";

    private static final String LIBC_VERSION =
            "SELECT pg_collation_actual_version(oid) FROM pg_collation WHERE collprovider = 'c' AND collversion IS NOT NULL LIMIT 1";

    private final ServerSession session;
    private final Installation installation;
    private final HostLocales locales;
    private final Deadline deadline = Deadline.in(LIMIT);

    NeedsReader(ServerSession session, Installation installation, HostLocales locales) {
        this.session = session;
        this.installation = installation;
        this.locales = locales;
    }

    /** Reads the needs, given the directories that roles add to the search for libraries. */
    Needs read(Database database, String rolePath) throws SQLException, IOException, InterruptedException {
        List<Optional<String>> row = session.row(DATABASE);
        String path = row.get(0).orElseThrow() + ":" + rolePath;
        List<NeededFile> files = new ArrayList<>();
        for (List<Optional<String>> library : rows(CatalogQueries.LIBRARIES_WITH_PREDEFINED)) {
            files.add(installation.functionLibrary(library.get(0).orElseThrow(), path));
        }
        if (row.get(1).equals(Optional.of("t"))) {
            for (List<Optional<String>> dictionary : rows(CatalogQueries.DICTIONARIES)) {
                files.addAll(installation.dictionaryFiles(
                        dictionary.get(1).orElseThrow(), dictionary.get(2).orElseThrow()));
            }
        }
        List<Needs.Collation> collations = usedCollations();
        if (!database.locale().isC()) {
            defaultVersion(database).ifPresent(version -> locales.recordVersion(database.locale(), version));
            String name = "\"" + database.name().replace("\"", "\"\"") + "\"";
            collations.add(
                    0,
                    new Needs.Collation(
                            database.locale(),
                            database.version(),
                            "ALTER DATABASE " + name + " REFRESH COLLATION VERSION"));
        }
        return new Needs(files, collations);
    }

    private List<Needs.Collation> usedCollations() throws SQLException {
        int version = installation.majorVersion();
        List<Needs.Collation> collations = new ArrayList<>();
        Set<SortLocale> tried = new HashSet<>();
        for (List<Optional<String>> row : rows("SELECT " + CatalogQueries.collation(version)
                + ", oid, oid::regcollation" + " FROM pg_collation WHERE collprovider IN ('c', 'i') AND "
                + CatalogQueries.isCollationUsed(version))) {
            SortLocale locale =
                    SortLocale.of(row.get(0).orElseThrow(), row.get(1).orElseThrow());
            String name = row.get(4).orElseThrow();
            if (tried.add(locale)) {
                tryCollation(locale, row.get(3).orElseThrow(), name);
            }
            collations.add(new Needs.Collation(locale, row.get(2), "ALTER COLLATION " + name + " REFRESH VERSION"));
        }
        return collations;
    }

    /** Compares two strings, because PostgreSQL reports the version of a libc locale without opening it. */
    private void tryCollation(SortLocale locale, String oid, String quotedName) throws SQLException {
        try {
            rows("SELECT pg_collation_actual_version(" + oid + "), 'a' < 'b' COLLATE " + quotedName)
                    .get(0)
                    .get(0)
                    .ifPresent(version -> locales.recordVersion(locale, version));
            locales.recordPresent(locale);
        } catch (SQLException e) {
            if (!SessionFailure.of(e).isForLocale()) {
                throw e;
            }
            locales.recordMissing(locale);
        }
    }

    /** Before PostgreSQL 15, only another collation shows the version of the C library, and initdb may have found none. */
    private Optional<String> defaultVersion(Database database) throws SQLException, IOException, InterruptedException {
        if (installation.majorVersion() >= CatalogQueries.WITH_DATABASE_VERSIONS) {
            return rows("SELECT pg_database_collation_actual_version(" + database.oid() + ")")
                    .get(0)
                    .get(0);
        }
        List<List<Optional<String>>> other = rows(LIBC_VERSION);
        if (!other.isEmpty()) {
            return other.get(0).get(0);
        }
        session.close();
        ProgramRun run =
                new Programs().run(List.of("/bin/sh", "-c", "getconf GNU_LIBC_VERSION"), Map.of(), PROGRAM_LIMIT);
        return run.isSuccess() ? Optional.of(run.output().replace("glibc", "").strip()) : Optional.empty();
    }

    private List<List<Optional<String>>> rows(String sql) throws SQLException {
        if (deadline.hasPassed()) {
            throw new SQLTimeoutException("could not read the catalogs within " + LIMIT.toMillis() + " ms");
        }
        return session.rows(sql);
    }
}
