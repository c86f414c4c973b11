package io.quorate.deploy.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.benchmark.ComparedCluster;
import io.quorate.deploy.benchmark.PatroniCluster;
import io.quorate.deploy.benchmark.PatroniHost;
import io.quorate.deploy.harness.FreshHosts;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ObservedCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the migrations that {@link MigrationPageIT} does not cover, with real Patroni and repmgr clusters, while a client writes. */
@Tag("slow")
@Tag("adoption")
@Requires(namespaces = true, tools = "repmgr")
class MigrationIT {
    private static final List<String> OLD = ComparedCluster.NODES;
    private static final List<String> NEW = List.of("new1", "new2", "new3");
    private static final List<String> ALL =
            Stream.concat(OLD.stream(), NEW.stream()).toList();
    private static final String PASSWORD = PatroniHost.PASSWORD;

    private final FreshHosts hosts = new FreshHosts(ALL);
    private final Path files = hosts.log("n1").resolveSibling("files");
    private Path binaries = LocalCluster.postgresPrograms();
    private final Map<String, Path> adopted = new HashMap<>();

    MigrationIT() throws IOException {}

    @AfterEach
    void removeHosts() throws IOException {
        hosts.close();
    }

    @Tag("extended")
    @Test
    void patroni_hands_over_after_its_own_switchover_and_takes_over_again() throws IOException, SQLException {
        try (PatroniCluster patroni = startPatroni();
                InsertLoad load = startLoad(ALL)) {
            String settings = prepare(patroni);
            follow(NEW, configurations(patroni, OLD) + " " + newHosts());
            awaitHealthy("new1");
            run("new1", settings);
            patroni.switchover();
            String leader = patroni.awaitHealthy();
            awaitWrites(load, "Patroni's own switchover");
            awaitHealthy("new1");
            assertThat(attempt("new1", "clusterctl standby-cluster promote --source-is-off")
                            .output())
                    .contains("refused", "is a primary");

            patroni.patronictl("pause", "--wait");
            patroni.patronictl(
                    "edit-config", "--force", "--set", "standby_cluster={host: '" + addresses(NEW) + "', port: 5432}");
            run(leader, "touch " + patroni.host(leader).data() + "/standby.signal");
            CompletableFuture<String> promotion =
                    CompletableFuture.supplyAsync(() -> run("new1", "clusterctl standby-cluster promote --wait 45s"));
            assertThat(patroni.patronictl("restart", "--force", "benchmark", leader))
                    .contains("Success");
            assertThat(promotion.join()).contains("no loss");
            patroni.patronictl("resume", "--wait");
            awaitWrites(load, "Patroni to Quorate");
            awaitRows(load, ALL);
            awaitHealthy("new1");

            assertThat(run("new1", "clusterctl standby-cluster demote --yes" + source()))
                    .contains("has all its WAL");
            patroni.patronictl("edit-config", "--force", "--set", "standby_cluster=null");
            awaitWrites(load, "Quorate to Patroni");
            patroni.awaitHealthy();
            awaitRows(load, ALL);
            assertThat(hosts.records()).doesNotContain(PASSWORD);
        }
    }

    @Test
    void patroni_is_replaced_in_place_without_a_clone() throws IOException, SQLException {
        try (PatroniCluster patroni = startPatroni();
                InsertLoad load = startLoad(OLD)) {
            String settings = prepare(patroni);
            String leader = patroni.awaitHealthy();
            List<String> nodes = OLD.stream()
                    .sorted(Comparator.comparing(node -> !node.equals(leader)))
                    .toList();
            for (String node : nodes) {
                adopted.put(node, patroni.host(node).data());
                // A clone or a rewind would replace this file.
                run(node, "echo " + node + " >$QUORATE_POSTGRES_DATA/origin");
            }
            follow(nodes, configurations(patroni, nodes) + " --adopt");
            for (String standby : nodes.subList(1, 3)) {
                patroni.host(standby).stopPatroni();
                run(standby, "clusterctl wait --timeout 50s --for streaming=" + standby);
            }
            run(leader, settings);
            awaitWrites(load, "adoption of the standbys");

            patroni.host(leader).stopPatroni();
            assertThat(run(leader, "clusterctl standby-cluster promote --source-is-off"))
                    .contains("shutdown checkpoint");
            awaitWrites(load, "Patroni to Quorate in place");
            awaitHealthy(leader);
            awaitRows(load, OLD);
            adopted.forEach((node, data) -> assertThat(data.resolve("origin")).hasContent(node));
            run(leader, "curl -f --noproxy '*' http://" + hosts.address(leader, 8008) + "/replica");
            run(leader, "clusterctl standby-cluster forget");
            run(leader, "clusterctl switchover --yes --to " + leader);
            awaitHealthy(leader);

            run(leader, "clusterctl detach --yes");
            // Patroni needs the HTTP port.
            hosts.awaitAgentExit(leader);
            patroni.host(leader).startPatroni();
            awaitWrites(load, "detach and return to Patroni");
            awaitRows(load, List.of(leader));
        }
    }

    @Tag("extended")
    @Test
    void repmgr_hands_over_after_a_discarded_promotion() throws SQLException {
        // The repmgr extension exists only for the installed PostgreSQL.
        binaries = LocalCluster.postgresPrograms(LocalCluster.INSTALLED_VERSION);
        startRepmgr();
        createRole("n1");
        String settings = settingsCommand();
        follow(NEW, files + "/n?/repmgr.conf --cluster demo " + newHosts());
        awaitHealthy("new1");
        run("new1", settings + "\nclusterctl restart --pending --yes");

        OLD.forEach(hosts::partition);
        run("new1", "clusterctl standby-cluster promote --source-is-off --to n1");
        sql("new1", "CREATE TABLE rehearsal ()");
        hosts.heal();
        run("new1", "clusterctl standby-cluster demote --yes" + source());

        try (InsertLoad load = startLoad(ALL)) {
            awaitRows(load, ALL);
            awaitHealthy("new1");
            run("n1", "repmgr -f " + files + "/n1/repmgr.conf service pause; pg_ctl stop -D " + hosts.data("n1"));
            assertThat(run("new1", "clusterctl standby-cluster promote --source-is-off"))
                    .contains("shutdown checkpoint");
            awaitWrites(load, "repmgr to Quorate");
            awaitRows(load, NEW);
            assertThat(sql("new2", "SELECT current_setting('work_mem'), to_regclass('rehearsal')"))
                    .isEqualTo("12MB|");
        }
    }

    @Test
    void the_check_names_what_a_plain_server_lacks_and_what_is_not_copied() {
        String parameters = """
                max_wal_senders = 2
                wal_level = logical
                synchronous_standby_names = '*'
                synchronous_commit = local
                archive_mode = on
                archive_command = 'true old-archive'
                shop.api_token = 'hidden-value'
                """;
        for (String host : List.of("n1", "n2")) {
            configure(host, parameters, "host replication all 127.0.0.1/32 md5");
            initialize(host);
        }
        sql("n1", """
                SELECT pg_create_logical_replication_slot('feed', 'pgoutput');
                CREATE DATABASE "a/b c";
                \\c "a/b c"
                CREATE UNLOGGED TABLE carts ();
                INSERT INTO carts DEFAULT VALUES;
                CREATE COLLATION old FROM "C";
                UPDATE pg_collation SET collcollate = 'xx_XX', collversion = '2.17' WHERE collname = 'old';
                """);
        String check = "quorate-agent adopt-check --source host=" + hosts.address("n1");
        assertThat(attempt("new1", check).output())
                .contains(
                        "exit code 4",
                        "CREATE ROLE",
                        "host replication quorate_replication",
                        "max_wal_senders to at least 6",
                        "replace *",
                        "wal_keep_size is 0",
                        "promotion: feed",
                        "public.carts",
                        "WAL archiving",
                        "locale xx_XX",
                        "version 2.17",
                        "omits shop.api_token")
                .doesNotContain("host postgres", "hidden-value", PASSWORD);
        assertThat(attempt("new1", check + "," + hosts.address("n2")).output())
                .contains("different system identifiers");
        assertThat(attempt("new1", "PGPASSWORD=wrong " + check).output()).contains("exit code 4", "set PGPASSWORD");
        run(
                "new1",
                "cp -rs %s/ bin; rm bin/postgres; echo 'echo \"postgres (PostgreSQL) 12.1\"' >bin/postgres; chmod +x bin/postgres"
                        .formatted(binaries));
        assertThat(attempt("new1", "PATH=$PWD/bin:$PATH " + check).output())
                .contains("exit code 4", "has version 12.1");
    }

    private PatroniCluster startPatroni() throws IOException {
        run(
                "n1",
                "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=old -keyout key.pem -out cert.pem; chmod 600 key.pem");
        return new PatroniCluster(
                Map.of(
                        "ssl",
                        "on",
                        "ssl_cert_file",
                        files + "/cert.pem",
                        "ssl_key_file",
                        files + "/key.pem",
                        "wal_keep_size",
                        "1GB"),
                hosts.network());
    }

    /** Does what the check asks for, and returns the command that copies the configuration. */
    private String prepare(PatroniCluster patroni) throws IOException {
        String rule = createRole(patroni.awaitHealthy())
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("host "))
                .findFirst()
                .orElseThrow();
        for (String node : OLD) {
            Path file = patroni.host(node).configuration();
            Files.writeString(
                    file,
                    Files.readString(file)
                            .replace("- local all all trust", "- " + rule + "\n    - local all all trust"));
        }
        patroni.patronictl("reload", "--force", "benchmark");
        hosts.awaitThat(
                "Patroni has reloaded",
                Incident.STREAMS,
                () -> OLD.stream()
                        .allMatch(node -> sql(node, "TABLE pg_hba_file_rules").contains("quorate_replication")));
        return settingsCommand();
    }

    /** Runs the SQL that the check prints, and returns the check's output. */
    private String createRole(String primary) {
        ProgramRun check = attempt("new1", "quorate-agent adopt-check" + source());
        assertThat(check.output()).contains("exit code 4", "\\password").doesNotContain("refused:");
        sql(
                primary,
                check.stdout().lines().filter(line -> line.endsWith(";")).collect(Collectors.joining())
                        + "ALTER ROLE quorate_replication PASSWORD '" + PASSWORD + "'");
        return check.stdout();
    }

    private String settingsCommand() {
        String printed = run("new1", "quorate-agent adopt-check" + source());
        return printed.substring(printed.indexOf("\nclusterctl apply "));
    }

    private static String configurations(PatroniCluster patroni, List<String> nodes) {
        return nodes.stream()
                .map(node -> patroni.host(node).configuration().toString())
                .collect(Collectors.joining(" "));
    }

    /** Imports the old cluster's files, and runs the printed commands. */
    private void follow(List<String> nodes, String arguments) {
        String first = nodes.get(0);
        String imported = run(
                first,
                "mkdir -p $(dirname $QUORATE_CONFIG); quorate-agent import --output $QUORATE_CONFIG " + arguments
                        + source());
        // These hosts share the directory of PostgreSQL's public socket.
        run(first, "sed -i '/local_clients/d' $QUORATE_CONFIG");
        List<String> joins = commands(run(first, commands(imported).get(0) + source()));
        for (int i = 0; i < nodes.size(); i++) {
            String host = nodes.get(i);
            if (i > 0) {
                run(host, joins.get(i - 1) + (adopted.isEmpty() ? "" : " --adopt --data $QUORATE_POSTGRES_DATA"));
            }
            hosts.startService(host, environment(host));
        }
    }

    private static List<String> commands(String output) {
        return output.lines().filter(line -> line.startsWith("quorate-agent ")).toList();
    }

    private void startRepmgr() {
        for (String host : OLD) {
            configure(
                    host,
                    "shared_preload_libraries = repmgr\nwal_log_hints = on\nwal_keep_size = 1GB\nwork_mem = 12MB\nmax_connections = 120",
                    "host replication all all scram-sha-256");
            run(host, """
                    cat >%1$s/repmgr.conf <<END
                    node_id=%2$d
                    node_name='%1$s'
                    conninfo='host=%3$s user=postgres dbname=postgres'
                    data_directory='$QUORATE_POSTGRES_DATA'
                    pg_bindir='%4$s'
                    END
                    """.formatted(host, OLD.indexOf(host) + 1, hosts.address(host), binaries));
            String repmgr = "repmgr -f " + host + "/repmgr.conf ";
            if (host.equals("n1")) {
                initialize(host);
                run(host, repmgr + "primary register");
            } else {
                run(host, repmgr + "standby clone --fast-checkpoint -U postgres -d postgres -h " + hosts.address("n1"));
                start(host);
                run(host, repmgr + "standby register --wait-sync");
            }
            run(
                    host,
                    "setsid --fork repmgrd -f %1$s/repmgr.conf --daemonize=false -p $PWD/%1$s/pid >%1$s/repmgrd.log 2>&1"
                            .formatted(host));
        }
    }

    /** Writes the configuration outside the data directory, as Debian does. */
    private void configure(String host, String parameters, String rule) {
        run(host, """
                mkdir %1$s
                printf '%%s\\n' 'host all all all scram-sha-256 # clients' '%3$s' >%1$s/pg_hba.conf
                cat >%1$s/postgresql.conf <<END
                data_directory = '$QUORATE_POSTGRES_DATA'
                listen_addresses = '*'
                unix_socket_directories = ''
                %2$s
                END
                """.formatted(host, parameters, rule));
    }

    private void initialize(String host) {
        run(
                host,
                "initdb -N -U postgres -E UTF8 --pwfile <(echo $PGPASSWORD) -A scram-sha-256 $QUORATE_POSTGRES_DATA; rm $QUORATE_POSTGRES_DATA/{postgresql,pg_hba,pg_ident}.conf");
        start(host);
    }

    private void start(String host) {
        run(host, "pg_ctl start -D $PWD/%1$s -l %1$s/server.log".formatted(host));
    }

    private InsertLoad startLoad(List<String> nodes) throws SQLException {
        return InsertLoad.start(
                url(nodes) + "&targetServerType=primary&hostRecheckSeconds=0",
                "orders",
                Duration.ofMillis(250),
                "SELECT 0");
    }

    private String url(List<String> nodes) {
        return "jdbc:postgresql://" + addresses(nodes)
                + "/postgres?user=postgres&connectTimeout=2&socketTimeout=30&password=" + PASSWORD;
    }

    /** Waits for new commits, and prints the longest time without one since the last call. */
    private void awaitWrites(InsertLoad load, String step) {
        int before = load.count();
        hosts.awaitThat(
                "writes continue after: " + step, LocalCluster.STARTUP_TIMEOUT, () -> load.count() > before + 50);
        System.out.println("write outage, " + step + ": "
                + load.acknowledgements().longestGap().toMillis() + " ms");
        load.acknowledgements().resetGaps();
    }

    private void awaitRows(InsertLoad load, List<String> nodes) {
        Set<String> acknowledged =
                load.acknowledgements().ids().stream().map(String::valueOf).collect(Collectors.toSet());
        for (String host : nodes) {
            hosts.awaitThat(
                    host + " has every acknowledged row",
                    LocalCluster.STARTUP_TIMEOUT,
                    () -> attempt(host, psql(host, "TABLE orders"))
                            .stdout()
                            .lines()
                            .collect(Collectors.toSet())
                            .containsAll(acknowledged));
        }
        System.out.println(acknowledged.size() + " acknowledged rows are on " + nodes);
    }

    private void awaitHealthy(String host) {
        ObservedCluster.awaitHealthy(
                line -> attempt(host, "clusterctl " + line), LocalCluster.STARTUP_TIMEOUT, hosts::describe);
    }

    private String source() {
        return " --source host=" + addresses(OLD);
    }

    private String newHosts() {
        return NEW.stream()
                .map(host -> OLD.get(NEW.indexOf(host)) + "=" + hosts.address(host))
                .collect(Collectors.joining(" "));
    }

    private String addresses(List<String> nodes) {
        return nodes.stream().map(hosts::address).collect(Collectors.joining(","));
    }

    private String sql(String host, String statements) {
        return run(host, psql(host, statements));
    }

    private String psql(String host, String statements) {
        return "psql -XAt -v ON_ERROR_STOP=1 -U postgres -h " + hosts.address(host) + " <<'END'\n" + statements
                + "\nEND";
    }

    private String run(String host, String script) {
        ProgramRun run = attempt(host, script);
        assertThat(run.exitCode())
                .as(() -> script + "\n" + run.output() + hosts.describe())
                .isZero();
        return run.stdout().strip();
    }

    private ProgramRun attempt(String host, String script) {
        return hosts.runUnrecorded(
                host,
                "set -e; mkdir -p %1$s; cd %1$s; export PGPASSWORD=%2$s; ".formatted(files, PASSWORD)
                        + environment(host)
                        + script);
    }

    private String environment(String host) {
        return "export PATH=" + binaries + ":$PATH QUORATE_POSTGRES_DATA="
                + adopted.getOrDefault(host, hosts.data(host)) + "\n";
    }
}
