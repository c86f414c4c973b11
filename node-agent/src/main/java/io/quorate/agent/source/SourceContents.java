package io.quorate.agent.source;

import io.quorate.agent.os.NameList;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.upgrade.check.UpgradeInstallationCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Finds the contents of a source that are not replicated, or that need something from this host. */
final class SourceContents {
    private static final int MAX_NAMES = 20;

    /** Before PostgreSQL 15, a database records no collation version, so that of the predefined collations is used. */
    private static final String COLLATIONS = UpgradeInstallationCheck.COLLATIONS
            + " UNION SELECT 'c', datcollate::text, (SELECT max(collversion) FROM pg_collation WHERE collprovider = 'c')"
            + " FROM pg_database d WHERE datname = current_database() AND to_jsonb(d) ->> 'datlocprovider' IS NULL";

    private final Path programs;
    private final Consumer<String> refusals;
    private final Consumer<String> warnings;

    SourceContents(Path programs, Consumer<String> refusals, Consumer<String> warnings) {
        this.programs = programs;
        this.refusals = refusals;
        this.warnings = warnings;
    }

    void checkServer(ServerSession primary) throws SQLException {
        warnOf(
                "logical replication slots are not copied, so create them again after the promotion",
                SourceCheck.column(
                        primary, "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical' ORDER BY 1"));
        warnOf(
                "each new host needs these tablespace directories, empty and owned by the server's user",
                SourceCheck.column(
                        primary,
                        "SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE oid >= 16384 ORDER BY 1"));
        if (!primary.text("SHOW archive_mode").equals("off")) {
            warnings.accept("WAL archiving is not copied: give the new cluster an archive of its own");
        }
        checkLibraries(List.of(primary.text("SHOW shared_preload_libraries").split("[\\s,\"]+")));
    }

    void checkDatabase(ServerSession session, String database) throws SQLException, IOException, InterruptedException {
        warnOf(
                "these unlogged tables of database " + database
                        + " will be empty unless you run ALTER TABLE ... SET LOGGED",
                SourceCheck.column(
                        session,
                        "SELECT oid::regclass::text FROM pg_class WHERE relpersistence = 'u' AND relkind = 'r' ORDER BY 1"));
        checkLibraries(SourceCheck.column(session, UpgradeInstallationCheck.LIBRARIES));
        for (List<Optional<String>> row : session.rows(COLLATIONS)) {
            String locale = row.get(1).orElse("C");
            if (row.get(0).equals(Optional.of("i"))) {
                warnings.accept(
                        "the ICU locale " + locale + " was not checked: each node needs the source's version of ICU");
            } else if (!locale.matches("(C|POSIX)(\\..*)?")) {
                checkLocale(locale, row.get(2));
            }
        }
    }

    private void checkLocale(String locale, Optional<String> version) throws IOException, InterruptedException {
        if (output("locale", "-a").replace("-", "").lines().noneMatch(locale.replace("-", "")::equalsIgnoreCase)) {
            refusals.accept("the source uses the locale " + locale
                    + ", which 'locale -a' does not list on this host: install it on each node");
        }
        String local = output("getconf", "GNU_LIBC_VERSION");
        version.filter(recorded -> !local.equals("glibc " + recorded))
                .ifPresent(
                        recorded -> warnings.accept(
                                "the source's collation " + locale + " has version " + recorded + ", but this host has "
                                        + local
                                        + ", so its indexes may return wrong results: use the source's operating system, or REINDEX them after the promotion"));
    }

    private static String output(String... command) throws IOException, InterruptedException {
        ProgramRun run = new Programs().run(List.of(command), Map.of(), Duration.ofSeconds(10));
        if (!run.isSuccess()) {
            throw new IOException(command[0] + " " + run.summary());
        }
        return run.output().strip();
    }

    private void checkLibraries(List<String> libraries) {
        libraries.stream()
                .map(library -> library.replaceAll("^\\$libdir/|\\.so$", ""))
                .filter(name -> !name.isEmpty()
                        && Stream.of("lib", "lib/postgresql", "lib64/pgsql")
                                .noneMatch(directory -> Files.exists(
                                        programs.resolveSibling(directory).resolve(name + ".so"))))
                .forEach(name -> warnings.accept("the source uses the library " + name
                        + ", which was not found on this host: install it on each node"));
    }

    private void warnOf(String text, List<String> names) {
        NameList listed = new NameList(MAX_NAMES);
        names.forEach(listed::add);
        if (!names.isEmpty()) {
            warnings.accept(text + ": " + listed);
        }
    }
}
