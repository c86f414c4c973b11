package io.quorate.deploy.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.SystemdHosts;
import java.util.List;

/**
 * Debian's server 17/main on db1, with the clients that an ordinary installation has: a cron job that uses peer
 * authentication, PgBouncer on the Unix socket, an application on localhost, and a logical replication consumer.
 */
final class DebianWorkload {
    static final String HOST = "db1";
    static final String SERVER_LOG = "/var/log/postgresql/postgresql-17-main.log";

    private static final String SERVER = """
            pg_createcluster 17 main
            cd /etc/postgresql/17/main
            printf '%s\\n' "listen_addresses = '*'" 'wal_level = logical' 'max_connections = 150' >conf.d/tuning.conf
            sed -i '/^local  *all  *all/i local shop app scram-sha-256' pg_hba.conf
            echo 'hostssl shop app 10.77.0.0/24 scram-sha-256' >>pg_hba.conf
            systemctl daemon-reload
            systemctl start postgresql@17-main
            runuser -u postgres -- psql -X -v ON_ERROR_STOP=1 <<'SQL'
            CREATE ROLE app LOGIN PASSWORD 'secret';
            CREATE ROLE report LOGIN IN ROLE app;
            CREATE ROLE consumer LOGIN REPLICATION;
            CREATE DATABASE shop OWNER app;
            ALTER SYSTEM SET log_min_duration_statement = '2s';
            ALTER SYSTEM SET shared_preload_libraries = 'pg_stat_statements';
            \\c shop
            SELECT pg_create_logical_replication_slot('changes', 'test_decoding');
            SET ROLE app;
            CREATE TABLE notes (note text);
            CREATE UNLOGGED TABLE sessions AS SELECT generate_series(1, 1000) AS id;
            SQL
            systemctl restart postgresql@17-main
            """;

    private static final String CLIENTS = """
            useradd --create-home report
            useradd --create-home consumer
            echo "* * * * * report psql -Xq shop -c \\"INSERT INTO notes VALUES ('cron')\\"" >/etc/cron.d/report
            sed -i '/^\\[databases\\]/a shop = host=/var/run/postgresql dbname=shop' /etc/pgbouncer/pgbouncer.ini
            echo '"app" "secret"' >/etc/pgbouncer/userlist.txt
            systemctl restart pgbouncer
            """;

    /** The commands with which the clients run one statement. */
    private static final List<String> LOGINS = List.of(
            "runuser -u report -- psql shop",
            "PGPASSWORD=secret psql -h 127.0.0.1 -p 6432 -U app shop",
            "PGPASSWORD=secret psql -h localhost -U app shop");

    private static final String CATALOG = """
            SELECT name, setting, source, sourcefile FROM pg_settings ORDER BY name;
            SELECT * FROM pg_authid ORDER BY rolname;
            SELECT roleid::regrole, member::regrole, admin_option FROM pg_auth_members ORDER BY 1, 2;
            SELECT * FROM pg_db_role_setting ORDER BY 1, 2;
            SELECT datname, datdba::regrole, datacl FROM pg_database ORDER BY datname;
            SELECT proname, proacl FROM pg_proc WHERE proacl IS NOT NULL ORDER BY oid;
            SELECT * FROM pg_hba_file_rules;
            SELECT * FROM pg_ident_file_mappings;
            SELECT slot_name, plugin, database FROM pg_replication_slots ORDER BY slot_name;
            """;

    private final SystemdHosts hosts;

    DebianWorkload(SystemdHosts hosts) {
        this.hosts = hosts;
        // The files of an established server are on disk, and survive the loss of power in the test.
        hosts.succeed(HOST, SERVER + CLIENTS + "sync");
    }

    /** Runs SQL as the superuser in the database {@code shop}, and returns the rows. */
    String sql(String host, String statements) {
        return hosts.succeed(
                host, "runuser -u postgres -- psql -XqAt -v ON_ERROR_STOP=1 shop <<'SQL'\n" + statements + "\nSQL");
    }

    /** Returns the parameters, roles, databases, privileges, access rules and slots of the server, one on each line. */
    List<String> catalog() {
        return sql(HOST, CATALOG).lines().toList();
    }

    /** Asserts that each client can insert the note, and that the consumer receives all of these rows. */
    void assertClientsWrite(String note) {
        for (String login : LOGINS) {
            hosts.succeed(HOST, login + " -Xc \"INSERT INTO notes VALUES ('" + note + "')\"");
        }
        String end = sql(HOST, "SELECT pg_current_wal_lsn()");
        String changes = hosts.succeed(
                HOST, "runuser -u consumer -- pg_recvlogical -d shop -S changes --start --no-loop -f - -E " + end);
        assertThat(changes.lines()).filteredOn(line -> line.contains(note)).hasSameSizeAs(LOGINS);
    }

    /** Asserts that each client reads the rows that {@link #assertClientsWrite} inserted with this note. */
    void assertClientsRead(String note) {
        for (String login : LOGINS) {
            assertThat(hosts.succeed(HOST, login + " -XAtc \"SELECT count(*) FROM notes WHERE note = '" + note + "'\""))
                    .as(login)
                    .isEqualTo(Integer.toString(LOGINS.size()));
        }
    }

    /** Waits until cron has run the job once more. */
    void awaitCronJob() {
        String count = "runuser -u postgres -- psql -XAt shop -c \"SELECT count(*) FROM notes WHERE note = 'cron'\"";
        int before = Integer.parseInt(hosts.succeed(HOST, count));
        hosts.await(HOST, count, now -> Integer.parseInt(now) > before);
    }
}
