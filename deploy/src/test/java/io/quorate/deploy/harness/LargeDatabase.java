package io.quorate.deploy.harness;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

/**
 * Fills a database with {@code -Dlarge.megabytes} of data in 100 equal tables, so that one table is 1 % of the data.
 * Each table has the columns {@code id} (the primary key, from 1) and {@code payload}.
 *
 * <p>A row fills one page and is neither compressed nor moved to a TOAST table, which costs the least CPU time per
 * byte. All rows have the same payload, so compare uncompressed sizes when you measure a transfer.
 */
public final class LargeDatabase {
    public static final int MEGABYTES = count("large.megabytes", 100);
    public static final int TABLES = 100;

    private static final int ROWS_PER_MEGABYTE = 128;
    private static final int PAYLOAD_BYTES = 8000;
    private static final Duration STATEMENT_TIMEOUT = Duration.ofMinutes(10);

    private LargeDatabase() {}

    /** Returns the name of a table. The tables are numbered from 1. */
    public static String table(int number) {
        return "large_" + number;
    }

    /** Returns the number of rows in each table of a database of the given size. */
    public static long rowsPerTable(int megabytes) {
        return (long) megabytes * ROWS_PER_MEGABYTE / TABLES;
    }

    /** Creates the tables on the primary. The standbys may still be replaying when this method returns. */
    public static void fill(LocalCluster cluster) throws SQLException {
        fill(cluster, MEGABYTES);
    }

    public static void fill(LocalCluster cluster, int megabytes) throws SQLException {
        String primary =
                cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT).primary().orElseThrow();
        fill(cluster.jdbcUrlOf(primary, STATEMENT_TIMEOUT), megabytes);
    }

    /** Creates the tables in any database, with one transaction for each table. */
    static void fill(String jdbcUrl, int megabytes) throws SQLException {
        try (Connection connection = DriverManager.getConnection(jdbcUrl);
                Statement statement = connection.createStatement()) {
            for (int number = 1; number <= TABLES; number++) {
                // Autovacuum would set hint bits, and so change files that a test expects to stay unchanged.
                statement.execute("""
                        CREATE TABLE %1$s (id bigint PRIMARY KEY, payload text) WITH (autovacuum_enabled = off);
                        ALTER TABLE %1$s ALTER payload SET STORAGE PLAIN;
                        INSERT INTO %1$s SELECT generate_series(1, %2$d), repeat('x', %3$d)
                        """.formatted(table(number), rowsPerTable(megabytes), PAYLOAD_BYTES));
            }
        }
    }

    /** Reads a size from a system property. A mistyped value must not turn into a measurement of the default size. */
    public static int count(String property, int defaultValue) {
        String value = System.getProperty(property, Integer.toString(defaultValue));
        if (!value.matches("[1-9][0-9]{0,6}")) {
            throw new IllegalArgumentException(
                    "invalid value \"" + value + "\" for " + property + ": expected an integer from 1 to 9999999");
        }
        return Integer.parseInt(value);
    }
}
