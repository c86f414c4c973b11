package io.quorate.chaos.workload;

import io.quorate.chaos.lab.InfrastructureException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** The tables of the workload, which are re-created for every run. */
public final class Schema {
    /** Computes a digest of the content of all tables, which is equal on all nodes that have the same content. */
    public static final String DIGEST = "SELECT md5("
            + "coalesce((SELECT string_agg(t::text, ';' ORDER BY id) FROM set_element t), '') || '/' ||"
            + "coalesce((SELECT string_agg(t::text, ';' ORDER BY key) FROM list t), '') || '/' ||"
            + "coalesce((SELECT string_agg(t::text, ';' ORDER BY id) FROM account t), '') || '/' ||"
            + "(SELECT value::text FROM counter) || '/' ||"
            + "(SELECT count(*) FROM local_commit) || '/' ||"
            + "(SELECT coalesce(sum(hashtext(id || filler)), 0) FROM bulk) || '/' ||"
            + "coalesce((SELECT string_agg(t::text, ';' ORDER BY id) FROM probe t), ''))";

    static final int ACCOUNTS = 8;
    static final long BALANCE = 1000;

    private static final int RESPONSE_TIMEOUT_MILLIS = 120_000;

    /**
     * Ends the sessions that the previous run has abandoned. They can still hold locks, because PostgreSQL detects a
     * deadlock much later if the wall clock has jumped back.
     */
    private static final String END_OTHER_SESSIONS = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
            + " WHERE usename = current_user AND pid <> pg_backend_pid()";

    private static final List<String> STATEMENTS = List.of(
            "DROP TABLE IF EXISTS set_element, list, account, counter, probe, local_commit, bulk",
            "CREATE TABLE set_element (id bigint PRIMARY KEY, epoch bigint NOT NULL, node text NOT NULL)",
            "CREATE TABLE list (key bigint PRIMARY KEY, elements bigint[] NOT NULL)",
            "CREATE TABLE account (id int PRIMARY KEY, balance bigint NOT NULL)",
            "INSERT INTO account SELECT id, " + BALANCE + " FROM generate_series(1, " + ACCOUNTS + ") id",
            "CREATE TABLE counter (value bigint NOT NULL)",
            "INSERT INTO counter VALUES (0)",
            "CREATE TABLE probe (id bigserial PRIMARY KEY, epoch bigint NOT NULL, node text NOT NULL)",
            "CREATE TABLE local_commit (epoch bigint NOT NULL, node text NOT NULL)",
            "CREATE TABLE bulk (id bigint PRIMARY KEY, filler text NOT NULL)");

    private Schema() {}

    /** Creates the tables over a route to the primary. */
    public static void create(Route route, String password) {
        try (Connection connection = DriverManager.getConnection(route.url(), Route.ROLE, password);
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, RESPONSE_TIMEOUT_MILLIS);
            statement.execute(END_OTHER_SESSIONS);
            statement.execute(String.join("; ", STATEMENTS));
        } catch (SQLException e) {
            throw new InfrastructureException("could not create the tables", e);
        }
    }
}
