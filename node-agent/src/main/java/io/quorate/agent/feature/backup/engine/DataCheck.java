package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

/**
 * Reads every table of a restored backup and runs pg_amcheck on it. It first removes what would obstruct that, so it must only be used on a copy that
 * is deleted afterwards.
 */
final class DataCheck {
    private static final String ALLOW_CONNECTIONS =
            "UPDATE pg_database SET datallowconn = true WHERE NOT datallowconn AND datname <> 'template0';\n";

    private static final String SIZE =
            "SELECT pg_size_pretty(sum(pg_database_size(oid))) FROM pg_database WHERE datallowconn AND datconnlimit <> -2";

    /**
     * Rolls back the prepared transactions. They keep their locks after recovery, and can only be rolled back in their
     * own database.
     */
    private static final String RELEASE_LOCKS =
            "SELECT format('ROLLBACK PREPARED %L', gid) FROM pg_prepared_xacts WHERE database = current_database() \\gexec\n";

    /**
     * Reads every table. Each table is read in its own transaction, so their number is not limited by
     * max_locks_per_transaction. Unlike pg_dump this includes materialized views, the catalogs and the tables of
     * extensions. The output function of an extension's type may need a preloaded library; such rows are compared with
     * themselves instead, which also fetches and decompresses every value.
     */
    private static final String READ_TABLES = """
            SELECT format(CASE
                    WHEN EXISTS (SELECT FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid
                            LEFT JOIN pg_type element ON element.oid = t.typelem
                            JOIN pg_proc p ON p.oid = COALESCE(element.typoutput, t.typoutput)
                            WHERE a.attrelid = c.oid AND p.probin IS NOT NULL)
                        THEN 'SELECT FROM ONLY %s t WHERE NOT record_image_eq(t.*, t.*)'
                    WHEN relkind = 'm' THEN 'COPY (TABLE %s) TO ''/dev/null'''
                    ELSE 'COPY %s TO ''/dev/null''' END, c.oid::regclass)
                FROM pg_class c WHERE relkind IN ('r', 'm') AND relispopulated AND relpersistence <> 't' ORDER BY c.oid \\gexec
            """;

    private static final String HAS_AMCHECK = "SELECT EXISTS (SELECT FROM pg_extension WHERE extname = 'amcheck')";

    /**
     * Updates amcheck, because pg_upgrade keeps the old version of the extension, which lacks functions that pg_amcheck
     * calls. Event triggers are disabled first, because one may forbid DDL.
     */
    private static final String UPDATE_AMCHECK =
            "UPDATE pg_event_trigger SET evtenabled = 'D';\nALTER EXTENSION amcheck UPDATE;\n";

    private final ScratchServer server;

    DataCheck(ScratchServer server) {
        this.server = server;
    }

    /**
     * Runs the checks, and returns a description of what was checked.
     *
     * @throws DamagedData if PostgreSQL reports damage
     * @throws OperationFailed if the check could not be completed for another reason
     */
    String run(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        List<ListedDatabase> databases = ListedDatabase.parse(query(ALLOW_CONNECTIONS + ListedDatabase.QUERY, deadline)
                .lines()
                .toList());
        // PostgreSQL 13 has no pg_amcheck.
        boolean hasProgram =
                Files.isExecutable(server.programs(deadline).directory().resolve("pg_amcheck"));
        boolean hasRunAmcheck = false;
        for (ListedDatabase database : databases) {
            CheckOutput output = new CheckOutput("could not read a table in database " + database.quotedName());
            output.require(server.script(database.uri(), RELEASE_LOCKS + READ_TABLES + HAS_AMCHECK, output, deadline));
            if (hasProgram && server.scriptOutput().endsWith("t")) {
                amcheck(database, deadline);
                hasRunAmcheck = true;
            }
        }
        return "read every table of " + databases.size() + " databases, " + query(SIZE, deadline)
                + (hasRunAmcheck ? "; pg_amcheck found no damage" : "");
    }

    private String query(String sql, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        CheckOutput output = new CheckOutput("could not list the databases");
        output.require(server.script(server.maintenanceDatabase(), sql, output, deadline));
        return server.scriptOutput();
    }

    private void amcheck(ListedDatabase database, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        CheckOutput output = new CheckOutput("pg_amcheck failed in database " + database.quotedName());
        output.require(server.script(database.uri(), UPDATE_AMCHECK, output, deadline));
        // With --verbose an error includes its SQLSTATE.
        output.require(server.client("pg_amcheck", List.of("--verbose", database.uri()), output, deadline));
    }
}
