package io.quorate.agent.postgres.format;

import io.quorate.agent.os.SmallFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Reads the system catalogs from their files. Only leading columns of fixed width are used. Their offsets follow from
 * src/include/catalog, and each catalog starts with an OID and a name.
 */
public final class StoredCatalog implements Catalog {
    private static final long PG_CLASS = 1259;
    private static final long PG_AUTHID = 1260;
    private static final long PG_DATABASE = 1262;
    private static final long PG_NAMESPACE = 2615;
    private static final long PG_SUBSCRIPTION = 6100;
    private static final long HEAP_ACCESS_METHOD = 2;
    private static final String RELATION_MAP = "pg_filenode.map";

    private static final int NAME = 4;
    private static final int NAME_BYTES = 64;
    private static final int ROLSUPER = 68;
    private static final int ROLCANLOGIN = 72;
    private static final int RELNAMESPACE = 68;
    private static final int RELAM = 84;
    private static final int RELFILENODE = 88;
    private static final int RELTABLESPACE = 92;
    private static final int RELPERSISTENCE = 114;
    private static final int FIRST_WITH_RELALLFROZEN = 18;

    public static final int BATCH_TABLES = 10_000;
    private static final Comparator<Table> BY_NAME =
            Comparator.comparingLong(Table::schema).thenComparing(Table::name).thenComparingLong(Table::oid);

    private final Path data;
    private final HeapFiles heap;
    private final String versionDirectory;
    private final int persistenceOffset;

    /** Only a shutdown checkpoint writes the rows of unlogged tables. Until then, their pages on disk may be empty. */
    private final boolean areRowsOnDisk;

    private record Table(long oid, long schema, String name, Path file, boolean isHeap) {}

    public StoredCatalog(Path data, int majorVersion, ControlData control) {
        this.data = data;
        this.heap = new HeapFiles(data, control.pageBytes());
        this.versionDirectory = control.tablespaceDirectory(majorVersion);
        this.persistenceOffset = RELPERSISTENCE + (majorVersion >= FIRST_WITH_RELALLFROZEN ? Integer.BYTES : 0);
        this.areRowsOnDisk = control.isCleanlyShutDown();
    }

    @Override
    public Map<String, Role> roles() throws IOException {
        Map<String, Role> roles = new HashMap<>();
        forEachRow(
                mappedFile(data.resolve("global"), PG_AUTHID),
                row -> roles.put(name(row), new Role(row.get(ROLSUPER) != 0, row.get(ROLCANLOGIN) != 0)));
        return roles;
    }

    @Override
    public List<Database> databases() throws IOException {
        List<Database> databases = new ArrayList<>();
        forEachRow(
                mappedFile(data.resolve("global"), PG_DATABASE),
                row -> databases.add(new Database(oid(row, 0), name(row))));
        return databases.stream()
                .distinct()
                .sorted(Comparator.comparing(Database::name))
                .toList();
    }

    @Override
    public void visitUnloggedTables(Database database, TableVisitor visitor) throws IOException {
        Path home = home(database);
        Optional<Table> after = Optional.empty();
        do {
            NavigableSet<Table> tables = nextTables(home, database, after);
            Map<Long, String> schemas = schemaNames(home, database, tables);
            for (Table table : tables) {
                RowCheck rows = () -> (table.isHeap() && areRowsOnDisk)
                        ? heap.anyRow(table.file(), row -> true)
                        : Files.size(table.file()) > 0;
                if (!visitor.visit(schemas.get(table.schema()) + "." + table.name(), rows)) {
                    return;
                }
            }
            after = tables.size() == BATCH_TABLES ? Optional.of(tables.last()) : Optional.empty();
        } while (after.isPresent());
    }

    private Path home(Database database) throws IOException {
        return directories(database).stream()
                .filter(directory -> Files.exists(directory.resolve(RELATION_MAP)))
                .findFirst()
                .orElseThrow(() -> new IOException("could not find the directory of the database"));
    }

    /** Passes the first segment of each permanent relation of a database, or of each shared catalog for the OID 0. */
    public void visitPermanentFiles(long databaseOid, Consumer<Path> visitor) throws IOException {
        if (databaseOid == 0) {
            mappedFiles(data.resolve("global")).values().forEach(visitor);
            return;
        }
        for (Database database : databases()) {
            if (database.oid() == databaseOid) {
                Path home = home(database);
                mappedFiles(home).values().forEach(visitor);
                forEachRow(mappedFile(home, PG_CLASS), row -> {
                    if (row.get(persistenceOffset) == 'p' && oid(row, RELFILENODE) != 0) {
                        visitor.accept(file(row, home, database));
                    }
                });
            }
        }
    }

    /** Returns the next batch of unlogged tables. Reading {@code pg_class} once for each batch limits the memory. */
    private NavigableSet<Table> nextTables(Path home, Database database, Optional<Table> after) throws IOException {
        NavigableSet<Table> tables = new TreeSet<>(BY_NAME);
        forEachRow(mappedFile(home, PG_CLASS), row -> {
            if (row.get(persistenceOffset) != 'u' || row.get(persistenceOffset + 1) != 'r') {
                return;
            }
            Table table = new Table(
                    oid(row, 0),
                    oid(row, RELNAMESPACE),
                    name(row),
                    file(row, home, database),
                    oid(row, RELAM) == HEAP_ACCESS_METHOD);
            if (after.isEmpty() || BY_NAME.compare(table, after.get()) > 0) {
                // If two versions of a row count as visible, the later one applies.
                tables.remove(table);
                tables.add(table);
            }
            if (tables.size() > BATCH_TABLES) {
                tables.pollLast();
            }
        });
        return tables;
    }

    private Map<Long, String> schemaNames(Path home, Database database, Set<Table> tables) throws IOException {
        Map<Long, String> schemas = new HashMap<>();
        tables.forEach(table -> schemas.put(table.schema(), "?"));
        boolean _ = heap.anyRow(mappedFile(home, PG_CLASS), relation -> {
            if (oid(relation, 0) == PG_NAMESPACE) {
                forEachRow(file(relation, home, database), row -> schemas.replace(oid(row, 0), name(row)));
            }
            return false;
        });
        return schemas;
    }

    private Path file(ByteBuffer relation, Path home, Database database) {
        long tablespace = oid(relation, RELTABLESPACE);
        return (tablespace == 0 ? home : directory(tablespace, database))
                .resolve(Long.toString(oid(relation, RELFILENODE)));
    }

    /**
     * Returns true if the database has unlogged relations. Their initialization forks are created on disk at once, so
     * the result is current even while a server is running.
     */
    public boolean hasUnloggedRelations(Database database) throws IOException {
        for (Path directory : directories(database)) {
            try (Stream<Path> files = Files.list(directory)) {
                if (files.anyMatch(file -> file.toString().endsWith("_init"))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns the directories of the database in all tablespaces. */
    private List<Path> directories(Database database) throws IOException {
        try (Stream<Path> tablespaces = Files.list(data.resolve("pg_tblspc"))) {
            return Stream.concat(
                            Stream.of(data.resolve("base")), tablespaces.map(link -> link.resolve(versionDirectory)))
                    .map(parent -> parent.resolve(Long.toString(database.oid())))
                    .filter(Files::isDirectory)
                    .toList();
        }
    }

    private Path directory(long tablespace, Database database) {
        return new DatabaseDirectory(tablespace, database.oid()).in(data, versionDirectory);
    }

    /** Returns false if {@code pg_subscription} has no page. Its file is extended at once, even while a server is running. */
    public static boolean mayHaveSubscriptions(Path data) throws IOException {
        return Files.size(mappedFile(data.resolve("global"), PG_SUBSCRIPTION)) > 0;
    }

    private static Path mappedFile(Path directory, long catalog) throws IOException {
        return Optional.ofNullable(mappedFiles(directory).get(catalog))
                .orElseThrow(() ->
                        new IOException(directory.resolve(RELATION_MAP) + " has no entry for relation " + catalog));
    }

    /** Reads the relation map, which has a magic number, a count, and pairs of OID and file number. */
    private static Map<Long, Path> mappedFiles(Path directory) throws IOException {
        ByteBuffer map = ByteBuffer.wrap(SmallFiles.readAllBytes(directory.resolve(RELATION_MAP)))
                .order(ByteOrder.nativeOrder());
        Map<Long, Path> files = new HashMap<>();
        for (int at = Long.BYTES; at + Long.BYTES <= map.limit() && oid(map, at) != 0; at += Long.BYTES) {
            files.putIfAbsent(oid(map, at), directory.resolve(Long.toString(oid(map, at + Integer.BYTES))));
        }
        return files;
    }

    private void forEachRow(Path table, Consumer<ByteBuffer> reader) throws IOException {
        boolean _ = heap.anyRow(table, row -> {
            reader.accept(row);
            return false;
        });
    }

    private static long oid(ByteBuffer row, int offset) {
        return Integer.toUnsignedLong(row.getInt(offset));
    }

    private static String name(ByteBuffer row) {
        byte[] bytes = new byte[NAME_BYTES];
        row.get(NAME, bytes);
        String padded = new String(bytes, StandardCharsets.UTF_8);
        int end = padded.indexOf('\0');
        return end < 0 ? padded : padded.substring(0, end);
    }
}
