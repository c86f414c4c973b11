package io.quorate.client.pool;

import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.UsageException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Prints the SQL script that prepares a database for {@link AuthQuery}. It does not contact the cluster. */
@Command(
        name = "auth-sql",
        sortOptions = false,
        description = {
            "Print the SQL that lets PgBouncer run without stored application passwords.",
            "Run the script as a superuser in each database of the application. It creates the roles GROUP and GROUP_auth, and a function that gives GROUP_auth the SCRAM verifiers of the unprivileged members of GROUP."
        },
        footer = "  clusterctl pgbouncer auth-sql shop")
final class AuthSqlCommand implements Callable<Integer> {
    private static final String SCRIPT = """
            BEGIN;
            -- The owner of the database can set defaults for these two parameters.
            SET LOCAL ROLE NONE;
            SET LOCAL search_path = pg_catalog, pg_temp;
            SET LOCAL client_min_messages = warning;
            CREATE SCHEMA IF NOT EXISTS quorate_pgbouncer;
            DO $$
            BEGIN
              IF EXISTS (SELECT FROM pg_namespace n
                         LEFT JOIN pg_proc p ON p.pronamespace = n.oid
                         JOIN pg_roles r ON r.oid IN (n.nspowner, p.proowner)
                         WHERE n.nspname = 'quorate_pgbouncer' AND NOT r.rolsuper) THEN
                RAISE 'schema quorate_pgbouncer and its functions must belong to a superuser'
                  USING HINT = 'Drop the schema if it exists, and run this script as a superuser.';
              END IF;
              IF to_regrole('"{group}"') IS NULL THEN
                CREATE ROLE "{group}" NOLOGIN;
              END IF;
              IF to_regrole('"{group}_auth"') IS NULL THEN
                CREATE ROLE "{group}_auth" LOGIN;
                COMMENT ON ROLE "{group}_auth" IS 'PgBouncer lookup role';
              ELSIF shobj_description(to_regrole('"{group}_auth"'), 'pg_authid') IS DISTINCT FROM 'PgBouncer lookup role' THEN
                RAISE 'role "{group}_auth" already exists, and may have another purpose'
                  USING HINT = 'Choose another group name, or give the role the comment "PgBouncer lookup role".';
              END IF;
              EXECUTE format('GRANT CONNECT ON DATABASE %I TO "{group}_auth"', current_database());
            END
            $$;
            -- The role GROUP_auth can look up only the direct members of the role GROUP.
            CREATE OR REPLACE FUNCTION quorate_pgbouncer.verifier(text)
            RETURNS TABLE (username text, verifier text)
            LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
            AS $$
              SELECT r.rolname::text, r.rolpassword
              FROM pg_authid r
              WHERE r.rolname = $1 AND r.rolcanlogin
                AND r.rolpassword LIKE 'SCRAM-SHA-256$%'
                AND (r.rolvaliduntil IS NULL OR r.rolvaliduntil > now())
                AND EXISTS (SELECT FROM pg_auth_members m JOIN pg_authid g ON g.oid = m.roleid
                            WHERE m.member = r.oid AND g.rolname || '_auth' = session_user AND NOT g.rolcanlogin)
                AND NOT EXISTS (SELECT FROM pg_authid p
                                WHERE (p.rolsuper OR p.rolcreaterole OR p.rolcreatedb OR p.rolreplication OR p.rolbypassrls
                                       OR (p.rolname ~ '^pg_' AND p.rolname <> 'pg_database_owner'))
                                  AND pg_has_role(r.oid, p.oid, 'MEMBER'))
            $$;
            REVOKE ALL ON FUNCTION quorate_pgbouncer.verifier(text) FROM PUBLIC;
            GRANT USAGE ON SCHEMA quorate_pgbouncer TO "{group}_auth";
            GRANT EXECUTE ON FUNCTION quorate_pgbouncer.verifier(text) TO "{group}_auth";
            COMMIT;
            """;

    private final Invocation invocation;

    @Parameters(index = "0", paramLabel = "GROUP", description = "Group role for the roles of one application.")
    private String group = "";

    AuthSqlCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (!AuthQuery.isUser(group + "_auth")) {
            throw new UsageException("invalid value \"" + group
                    + "\" for GROUP: expected 1 to 58 lowercase letters, digits or underscores");
        }
        invocation.result(SCRIPT.replace("{group}", group));
        return ExitCode.OK.number();
    }
}
