package io.quorate.client.status;

import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The drivers for which {@code clusterctl uri} prints a connection string. */
enum Driver {
    LIBPQ("", "libpq", "psql", "psycopg", "psycopg2"),
    SQLALCHEMY("", "sqlalchemy", "sqlalchemy-psycopg"),
    SQLALCHEMY_PSYCOPG2("", "sqlalchemy-psycopg2"),
    JDBC(
            "pgjdbc detects a lost host only by socketTimeout, which also ends every statement that runs for 10 s, and a pool such as HikariCP can then need a minute to discard its connections",
            "jdbc"),
    NPGSQL("Npgsql detects a lost host only by its command timeout of 30 s if it has just sent a statement", "npgsql"),
    ASYNCPG(
            "no connection string lets asyncpg detect a lost host, so its sessions can hang for 15 minutes or longer",
            "asyncpg"),
    PGX("no connection string lets pgx detect a lost host, so its sessions can hang for 15 minutes", "pgx"),
    SINGLE_HOST(
            "no connection string lets this driver find the primary and detect a lost host", "node-postgres", "lib/pq");

    private final String limit;

    @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
    private final List<String> names;

    Driver(String limit, String... names) {
        this.limit = limit;
        this.names = List.of(names);
    }

    static Optional<Driver> named(String name) {
        return Stream.of(values())
                .filter(driver -> driver.names.contains(name.toLowerCase(Locale.ROOT)))
                .findFirst();
    }

    /** Returns why the driver does not recover from a lost host as fast as the cluster, and the route that does. */
    Optional<String> warning() {
        return limit.isEmpty()
                ? Optional.empty()
                : Optional.of(limit + ": connect through PgBouncer instead (see 'clusterctl pgbouncer setup --help')");
    }

    /** Lists the names for the help text and for completion. */
    static final class Names implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Stream.of(values()).flatMap(driver -> driver.names.stream()).iterator();
        }
    }
}
