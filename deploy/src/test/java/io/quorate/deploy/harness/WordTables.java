package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * An application whose data needs what {@link HostSystems} can take away. Each database has a table with a column of an extension's
 * type, and a primary key whose order depends on the operating system's version.
 */
public final class WordTables {
    public static final String EXTENSION = "citext";

    /** The database whose default collation is {@link HostSystems#LOCALE}. In the others, only a column has that collation. */
    public static final String GERMAN = "german";

    public static final List<String> DATABASES = List.of("app", GERMAN, "postgres");

    private static final int FIRST_ROWS = 1000;

    /** The word for the number {@code n}. The two sort orders differ in how they compare upper and lower case. */
    private static final String WORD = "translate(md5(n::text), 'ace', 'ACE')";

    private final NetworkedCluster cluster;
    private final Map<String, Set<Integer>> acknowledged = new HashMap<>();
    private int lastNumber = FIRST_ROWS;

    private WordTables(NetworkedCluster cluster) {
        this.cluster = cluster;
    }

    /** Creates and fills the tables, in a new tablespace if a location is given. */
    public static WordTables create(NetworkedCluster cluster, Optional<Path> tablespace) {
        StringBuilder script = new StringBuilder();
        tablespace.ifPresent(location -> script.append("CREATE TABLESPACE words LOCATION '" + location + "';\n"));
        script.append("CREATE DATABASE " + GERMAN + " TEMPLATE template0 LOCALE '" + HostSystems.LOCALE + "';\n");
        WordTables tables = new WordTables(cluster);
        for (String database : DATABASES) {
            script.append("\\connect " + database + "\nCREATE EXTENSION " + EXTENSION + ";\n")
                    .append("CREATE TABLE words (word text" + (database.equals(GERMAN) ? "" : " COLLATE \"de_DE\""))
                    .append(" PRIMARY KEY, n int, tag citext DEFAULT 'Tag')")
                    .append(tablespace.isPresent() ? " TABLESPACE words;\n" : ";\n")
                    .append("GRANT ALL ON words TO app;\n" + insertion(1, FIRST_ROWS) + ";\n");
            Set<Integer> numbers = new HashSet<>();
            for (int number = 1; number <= FIRST_ROWS; number++) {
                numbers.add(number);
            }
            tables.acknowledged.put(database, numbers);
        }
        cluster.sql(cluster.awaitHealthy().primary().orElseThrow(), script.toString());
        return tables;
    }

    private static String insertion(int first, int last) {
        return "INSERT INTO words (word, n) SELECT " + WORD + ", n FROM generate_series(" + first + ", " + last + ") n";
    }

    /** Waits until every database has accepted a write, and requires that it then returns all its rows and rejects duplicates. */
    public void assertUsableWithin(Duration limit) {
        for (String database : DATABASES) {
            Set<Integer> expected = acknowledged.getOrDefault(database, Set.of());
            Set<Integer> found = new HashSet<>();
            AtomicReference<String> failure = new AtomicReference<>("");
            Waiting.until(
                    "database " + database + " accepts a write and a query",
                    limit,
                    () -> {
                        try (Connection connection = DriverManager.getConnection(onPrimary(database))) {
                            expected.add(insert(connection));
                            found.addAll(lookUp(connection));
                            assertThat(insertDuplicates(connection))
                                    .as("duplicates in " + database)
                                    .isZero();
                            return true;
                        } catch (SQLException e) {
                            failure.set(String.valueOf(e.getMessage()));
                            return false;
                        }
                    },
                    () -> failure.get() + "\n" + cluster.describe());
            assertThat(expected.stream()
                            .filter(number -> !found.contains(number))
                            .count())
                    .as("acknowledged rows that " + database + " does not return")
                    .isZero();
        }
    }

    /** Returns how many rows the primary key finds in the database on the node, regardless of its role. */
    public int rowsFoundOn(String node, String database) throws SQLException {
        try (Connection connection =
                DriverManager.getConnection(in(database, cluster.jdbcUrlOf(node, Duration.ofSeconds(30))))) {
            return lookUp(connection).size();
        }
    }

    /** The hosts share the connection timeout, so a blocked first host would hide the others without load balancing. */
    private String onPrimary(String database) {
        return in(database, cluster.jdbcUrl()) + "&loadBalanceHosts=true";
    }

    private static String in(String database, String url) {
        return url.replace("/app?", "/" + database + "?");
    }

    /** Inserts a row and returns its number. A number is never reused, even if the outcome of its INSERT is unknown. */
    private int insert(Connection connection) throws SQLException {
        lastNumber++;
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate(insertion(lastNumber, lastNumber));
            // A commit whose wait for a standby was canceled succeeds with a warning.
            if (statement.getWarnings() != null) {
                throw statement.getWarnings();
            }
        }
        return lastNumber;
    }

    /** Returns the numbers of the rows that a search of the primary key finds. */
    private Set<Integer> lookUp(Connection connection) throws SQLException {
        Set<Integer> numbers = new HashSet<>();
        try (Statement statement = connection.createStatement()) {
            statement.execute("SET enable_seqscan = off");
            try (ResultSet rows = statement.executeQuery(
                    "SELECT n FROM (SELECT n, " + WORD + " AS wanted FROM generate_series(1, " + lastNumber
                            + ") n) w WHERE (SELECT count(*) FROM words WHERE word = wanted AND tag = 'TAG') = 1")) {
                while (rows.next()) {
                    numbers.add(rows.getInt(1));
                }
            }
        }
        return numbers;
    }

    private static int insertDuplicates(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.executeUpdate(insertion(1, FIRST_ROWS) + " ON CONFLICT DO NOTHING");
        }
    }
}
