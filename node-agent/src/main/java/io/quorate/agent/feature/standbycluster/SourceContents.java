package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.os.NameList;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.config.ArchivePlaceholder;
import io.quorate.agent.postgres.fitness.CatalogQueries;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Finds the contents of a source that are not replicated, or that need something from this host. */
final class SourceContents {
    static final String UNSEEN_SLOTS =
            "the logical replication slots of the source's primary cannot be seen from its standby: they are not copied, and their names are not blocked, so stop their consumers before the promotion";

    private static final int MAX_NAMES = 20;

    /** Selects the settings from the files that a clone contains, and starts with. */
    private static final String COPIED =
            " FROM pg_file_settings WHERE applied AND starts_with(sourcefile, current_setting('data_directory') || '/')";

    /** Lists the absolute paths that those files include, and without which PostgreSQL does not start. */
    private static final String INCLUDES =
            "SELECT (regexp_matches(encode(pg_read_binary_file(file, 0, 1000000, true), 'escape'), $$^ *include(?:_dir)?[ =]*'(/[[:alnum:]/._ -]*)'$$, 'gni'))[1]"
                    + " FROM (SELECT 'postgresql.conf' UNION SELECT sourcefile" + COPIED + ") files(file)";

    /** Opens the top level of the data directory, where root's files and lost+found make pg_basebackup fail. */
    private static final String OPEN_FILES =
            "SELECT count(CASE WHEN isdir THEN (SELECT count(*) FROM pg_ls_dir(name, true, false))"
                    + " WHEN size > 0 THEN length(pg_read_binary_file(name, 0, 1, true)) END) FROM pg_ls_dir('.') name, pg_stat_file(name, true)";

    /** Before PostgreSQL 15, a database records no collation version, so that of the predefined collations is used. */
    private static final String UNVERSIONED_DEFAULT =
            " UNION SELECT 'c', datcollate::text, (SELECT max(collversion) FROM pg_collation WHERE collprovider = 'c')"
                    + " FROM pg_database d WHERE datname = current_database() AND to_jsonb(d) ->> 'datlocprovider' IS NULL";

    private final Path programs;
    private final Consumer<String> refusals;
    private final Consumer<String> warnings;

    SourceContents(Path programs, Consumer<String> refusals, Consumer<String> warnings) {
        this.programs = programs;
        this.refusals = refusals;
        this.warnings = warnings;
    }

    static Optional<String> slots(Collection<String> names) {
        return listing(
                "logical replication slots are not copied, and their names are blocked after the promotion", names);
    }

    /** Names the enabled subscriptions of all databases. Their catalog is replicated, so a standby knows them too. */
    static Optional<String> subscriptions(ServerSession server) throws SQLException {
        return listing(
                "these subscriptions start on the new primary at any promotion, and take their rows away from the source; their publishers must admit the new hosts",
                SourceCheck.column(
                        server,
                        "SELECT subname || ' in database ' || datname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE subenabled ORDER BY 1"));
    }

    void checkServer(ServerSession primary) throws SQLException, IOException, InterruptedException {
        slots(SourceCheck.column(
                        primary, "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical' ORDER BY 1"))
                .ifPresent(warnings);
        subscriptions(primary).ifPresent(warnings);
        checkTablespaces(
                CloneLayout.tablespacesOf(primary).values().stream().sorted().toList());
        checkCopiedFiles(primary);
        if (primary.isTrue("SELECT current_setting('archive_mode') <> 'off' AND " + ArchivePlaceholder.IS_ABSENT)) {
            warnings.accept("WAL archiving is not copied: give the new cluster an archive of its own");
        }
        checkLibraries(
                List.of(primary.text("SHOW shared_preload_libraries").split("[\\s,\"]+", -1)),
                primary.isTrue("SELECT count(*) > 0 AND current_setting('dynamic_library_path') = '$libdir'" + COPIED
                                + " AND name = 'shared_preload_libraries'")
                        ? refusals
                        : warnings);
    }

    private void checkTablespaces(List<String> locations) throws IOException {
        warnOf("each new host needs these tablespace directories, empty and owned by the server's user", locations);
        for (String location : locations) {
            Path directory = Path.of(location);
            Path existing = Files.exists(directory) ? directory : directory.resolveSibling("");
            if (!Files.isDirectory(existing)
                    || !mayServerWrite(Files.readAttributes(existing, PosixFileAttributes.class))) {
                refusals.accept(
                        "the server's user cannot write to the tablespace directory " + location
                                + " on this host: create it with that owner on each node. If that user is not postgres, run this check as that user");
            }
        }
    }

    /** Assumes that the server runs as postgres or as the current user, and belongs to any group but root's. */
    private static boolean mayServerWrite(PosixFileAttributes directory) {
        String owner = directory.owner().getName();
        return owner.equals("postgres")
                || (!owner.equals("root") && owner.equals(System.getProperty("user.name")))
                || directory.permissions().contains(PosixFilePermission.OTHERS_WRITE)
                || (directory.permissions().contains(PosixFilePermission.GROUP_WRITE)
                        && !directory.group().getName().equals("root"));
    }

    /** Finds the files and settings that would make the clone, or its first start, fail. */
    private void checkCopiedFiles(ServerSession server) throws SQLException, IOException, InterruptedException {
        try {
            var _ = server.text(OPEN_FILES);
        } catch (SQLException e) {
            refusals.accept(
                    "the source cannot read its whole data directory, so a clone would fail: " + FailureText.of(e));
        }
        SourceCheck.column(server, INCLUDES).stream()
                .filter(path -> Files.notExists(Path.of(path)))
                .forEach(path -> refusals.accept("the source's configuration includes " + path
                        + ", which does not exist on this host: copy it to each node"));
        for (String locale : SourceCheck.column(
                server,
                "SELECT DISTINCT setting" + COPIED + " AND name ~ '^lc_' AND setting !~ '^(C|POSIX|)([.].*)?$'")) {
            checkLocale(locale, Optional.empty());
        }
    }

    void checkDatabase(ServerSession session, String database) throws SQLException, IOException, InterruptedException {
        checkLibraries(SourceCheck.column(session, CatalogQueries.LIBRARIES), warnings);
        for (List<Optional<String>> row :
                session.rows(CatalogQueries.collations(session.majorVersion()) + UNVERSIONED_DEFAULT)) {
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
        AtomicBoolean isInstalled = new AtomicBoolean();
        String wanted = locale.replace("-", "");
        String _ = output(
                line -> isInstalled.compareAndSet(false, line.replace("-", "").equalsIgnoreCase(wanted)),
                "locale",
                "-a");
        if (!isInstalled.get()) {
            refusals.accept("the source uses the locale " + locale
                    + ", which 'locale -a' does not list on this host: install it on each node");
        }
        String local = output(line -> {}, "getconf", "GNU_LIBC_VERSION");
        version.filter(recorded -> !local.equals("glibc " + recorded))
                .ifPresent(
                        recorded -> warnings.accept(
                                "the source's collation " + locale + " has version " + recorded + ", but this host has "
                                        + local
                                        + ", so its indexes may return wrong results: use the source's operating system, or REINDEX them after the promotion"));
    }

    private static String output(Consumer<String> reader, String... command) throws IOException, InterruptedException {
        ProgramRun run = new Programs().run(List.of(command), Map.of(), Duration.ofSeconds(10), reader);
        if (!run.isSuccess()) {
            throw new IOException(command[0] + " " + run.summary());
        }
        return run.output().strip();
    }

    private void checkLibraries(List<String> libraries, Consumer<String> messages) {
        libraries.stream()
                .map(library -> library.replaceAll("^\\$libdir/|\\.so$", ""))
                .filter(name -> !name.isEmpty()
                        && Stream.of("lib", "lib/postgresql", "lib64/pgsql")
                                .noneMatch(directory -> Files.exists(
                                        programs.resolveSibling(directory).resolve(name + ".so"))))
                .forEach(name -> messages.accept("the source uses the library " + name
                        + ", which was not found on this host: install it on each node"));
    }

    private void warnOf(String text, List<String> names) {
        listing(text, names).ifPresent(warnings);
    }

    private static Optional<String> listing(String text, Collection<String> names) {
        NameList listed = new NameList(MAX_NAMES);
        names.forEach(listed::add);
        return names.isEmpty() ? Optional.empty() : Optional.of(text + ": " + listed);
    }
}
