package io.quorate.agent.feature.standbycluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.app.cli.UncheckedCli;
import io.quorate.agent.config.ConnectionString;
import io.quorate.agent.core.decision.standbycluster.RoleChange;
import io.quorate.agent.core.decision.standbycluster.SourceHost;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Cause;
import io.quorate.agent.core.decision.standbycluster.SourceSurvey;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.repair.NodeRoles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.needs.Needs;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node that follows a plain server with TLS, whose pg_hba.conf is outside the data directory. */
@Tag("slow")
@Tag("sites")
class SourceAccessIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String PASSWORD = TestServers.REPLICATION_PASSWORD;
    private static final String NODES = "host replication,postgres quorate_replication all ";
    private static final String ADMIN = "hostssl all postgres 127.0.0.1/32 scram-sha-256\n";
    private static final String CLIENT = " sslcert=~/client.crt sslkey=~/client.key";
    private static final String VERIFIED = "sslmode=verify-full sslrootcert=~/root.crt";

    /** Creates a root CA, which the server trusts for clients, and an intermediate CA. */
    private static final String AUTHORITIES = """
    openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-384 -subj /CN=root -keyout root.key -out root.crt
    echo basicConstraints=critical,CA:true >ca.ext
    openssl req -nodes -newkey rsa:2048 -subj /CN=middle -keyout middle.key |
        openssl x509 -req -CA root.crt -CAkey root.key -set_serial 1 -extfile ca.ext -out middle.crt
    cp root.crt clients.crt
    """;

    /** Defines {@code issue FILE NAME KEY [SIGNATURE]}, which writes a key and its chain. */
    private static final String ISSUE = """
    issue() {
        openssl req -nodes -newkey $3 -subj /CN=$2 -keyout $1.key |
            openssl x509 -req -CA middle.crt -CAkey middle.key -set_serial 2 $4 -out $1.crt
        cat middle.crt >>$1.crt
    }
    """;

    private final TestServers servers = TestServers.encrypted(3);
    private final TestServer plain = servers.node(0);
    private final TestServer node = servers.node(1);
    private final Path home = plain.settings().data().resolveSibling("");
    private final String address = "localhost:" + plain.settings().port();
    private final SourceAccess access = new SourceAccess(node.server().context());

    SourceAccessIT() throws IOException {}

    @BeforeEach
    void startSource() throws SQLException {
        shell("""
    certificate() { openssl ecparam -genkey -name prime256v1 -out $1.key; openssl req -x509 -key $1.key -subj /CN=$2 -out $1.crt; }
    certificate server localhost; certificate client quorate_replication; certificate other other
    cat client.crt other.crt >clients.crt
    initdb -N -E UTF8 -U postgres -A trust data
    printf 'local all all trust\\n%s' >hba
    pg_ctl start -D data -l log -o "-h 127.0.0.1 -k $PWD --hba_file=$PWD/hba --wal_level=logical --wal_log_hints=on --wal_keep_size=1GB \
        --ssl=on --ssl_cert_file=$PWD/server.crt --ssl_key_file=$PWD/server.key --ssl_ca_file=$PWD/clients.crt --password_encryption=scram-sha-256"
    psql -c "ALTER ROLE postgres PASSWORD 'admin'"
    """.formatted(ADMIN));
        try (ServerSession admin = admin()) {
            for (String statement : NodeRoles.statementsForSource(admin)) {
                admin.execute(
                        statement.endsWith(";")
                                ? statement
                                : "ALTER ROLE quorate_replication PASSWORD '" + PASSWORD + "'");
            }
            admin.execute(
                    "CREATE ROLE \"the staff\"; CREATE ROLE anna LOGIN PASSWORD 'admin' IN ROLE \"the staff\"; CREATE ROLE bob LOGIN PASSWORD 'admin' IN ROLE anna");
        }
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_new_node_and_its_later_clones_admit_only_the_clients_of_the_source() throws Exception {
        rules(
                NODES
                        + "scram-sha-256\nhost all bob all radius radiusservers=127.0.0.1 radiussecrets=hidden\nhost all +\"the staff\" 127.0.0.0/8 md5");
        shell("psql -c 'REVOKE ALL ON FUNCTION pg_hba_file_rules() FROM quorate_replication'");
        ClusterState state = follow(source(""));
        assertThat(admitted(node)).isEmpty();
        assertThat(problems(state)).contains("source_rules_missing", "GRANT EXECUTE");

        shell("psql -c 'GRANT ALL ON FUNCTION pg_hba_file_rules() TO quorate_replication'");
        assertThat(problems(state)).doesNotContain("source");
        List<String> expected = List.of("postgres require", "anna disable");
        servers.await(
                () -> admitted(node).equals(expected), () -> admitted(node).toString());
        assertThat(node.server().context().problems().all().toString())
                .contains("source's: ", "wal_level", "bob all radius")
                .doesNotContain("hidden");

        rules(NODES + "scram-sha-256");
        assertThat(problems(state)).contains("access_wider_than_source", "the staff");

        var _ = node.upkeep().reconcile(false, LIMIT);
        node.done(node.server().stopFast(LIMIT));
        node.done(node.restartAgent().startFenced(LIMIT));
        servers.promote(node, 5);
        servers.makeStandby(servers.node(2), node);
        assertThat(admitted(servers.node(2))).isEqualTo(expected);
    }

    @Test
    void an_existing_node_keeps_its_rules_and_gets_a_problem_until_they_are_replaced() throws Exception {
        rules(NODES + "scram-sha-256");
        Files.writeString(node.settings().userHba(), HbaText.DEFAULT_LINES);
        ClusterState state = follow(source(""));
        shell("psql -c 'REVOKE ALL ON FUNCTION pg_hba_file_rules() FROM quorate_replication'");
        assertThat(problems(state)).contains("access_wider_than_source", "every role from every address");
        shell("psql -c 'GRANT ALL ON FUNCTION pg_hba_file_rules() TO quorate_replication'");
        assertThat(problems(state)).contains("access_wider_than_source", "'host all all all scram-sha-256'");
        assertThat(admitted(node)).contains("postgres disable");

        ClusterState promoted = state.change()
                .standby(Optional.of(new StandbyCluster(StandbyCluster.Phase.PROMOTED, source(""), Epoch.NONE)))
                .build();
        assertThat(problems(promoted)).contains("access_wider_than_source", "former source");

        Files.delete(node.settings().userHba());
        assertThat(problems(state)).doesNotContain("source");
        servers.await(
                () -> admitted(node).equals(List.of("postgres require")),
                () -> admitted(node).toString());
    }

    @Test
    void a_migration_is_refused_while_the_source_has_unlogged_rows() throws Exception {
        rules(NODES + "scram-sha-256");
        shell("psql -c 'CREATE UNLOGGED TABLE cache (id serial PRIMARY KEY, value text)'");
        ClusterState state = follow(source(""));
        RoleChange running = RoleChange.of(RoleChange.Verdict.REFUSED, "the source is a primary", List.of());
        assertThat(check("")).contains("is ready").doesNotContain("unlogged");
        assertThat(unloggedRows(state).refusal(running, false, true)).isEmpty();

        shell("psql -c 'INSERT INTO cache DEFAULT VALUES'");
        assertThat(check(""))
                .contains("refused: unlogged", "postgres.public.cache", "--accept-unlogged-loss")
                .doesNotContain("is ready");
        assertThat(new SourceCheck(
                                source(""),
                                "postgres",
                                "admin",
                                Optional.of(plain.settings().binaries()),
                                true)
                        .run()
                        .isReady())
                .isTrue();
        assertThat(unloggedRows(state).refusal(running, false, true).orElseThrow())
                .contains("hold data", "--accept-unlogged-loss");

        shell("pg_ctl stop -D data");
        RoleChange accepted = RoleChange.of(RoleChange.Verdict.ACCEPTED, "", List.of());
        assertThat(unloggedRows(state).refusal(accepted, true, false).orElseThrow())
                .contains("shut down cleanly");
        assertThat(unloggedRows(state).refusal(accepted, false, false))
                .as("after a crash of the source")
                .isEmpty();
    }

    private SourceUnloggedRows unloggedRows(ClusterState state) throws InterruptedException {
        try (SourceProbe probe = new SourceProbe(source(""), PASSWORD, LIMIT)) {
            ClusterView view = new ClusterView(state, Map.of(), SeenStatus.FRESH);
            return new SourceUnloggedRows(node.server().context(), new SourceSurvey(view, probe.ask(List.of(), false)));
        }
    }

    @Test
    void the_source_is_verified_and_gets_a_client_certificate() throws Exception {
        rules(NODES.replace("host", "hostssl") + "scram-sha-256 clientcert=verify-full");
        String verified = "sslmode=verify-full sslrootcert=~/server.crt" + CLIENT;
        assertThat(check("")).contains("add sslcert and sslkey").doesNotContain("is ready");
        assertThat(check(CLIENT.replace("client", "other")))
                .contains("sslcert has \"other\"")
                .doesNotContain("is ready");
        assertThat(check(verified)).contains("is ready");

        assertThat(probe(verified.replace("server", "other"))).contains("is running", "SSL error");
        assertThat(probe(verified.replace("server", "absent"))).contains("was not checked", "absent.crt");
        assertThat(probe(verified + " host=127.0.0.1")).contains("could not be verified");
        assertThat(probe(verified + " host=127.0.0.1 sslmode=verify-ca")).contains("is a primary");
        assertThat(probe("sslmode=require" + CLIENT)).contains("is a primary");
        shell("chmod 644 client.key");
        assertThat(probe(verified)).contains("chmod 600");
        shell("chmod 600 client.key");

        rules(NODES.replace("host", "hostssl") + "cert");
        assertThat(check("sslmode=require" + CLIENT)).contains("has the method cert");
        assertThat(problems(follow(source(verified)))).doesNotContain("source");
        assertThat(node.query("SHOW primary_conninfo").get(0)).contains("sslmode=verify-full");
    }

    @Test
    void a_source_may_have_any_usual_key_curve_and_tls_version() throws Exception {
        rules(NODES.replace("host", "hostssl") + "scram-sha-256 clientcert=verify-full");
        shell(AUTHORITIES);
        SoftAssertions softly = new SoftAssertions();
        // With TLS 1.2, OpenSSL accepts an EC client key only on the server's ssl_ecdh_curve.
        record Setup(String serverKey, String clientKey, String curve) {}
        String ec = "ec -pkeyopt ec_paramgen_curve:";
        for (Setup setup : List.of(
                new Setup("rsa:2048", ec + "P-384", "secp384r1"),
                new Setup("rsa-pss", "rsa-pss", "prime256v1"),
                new Setup(ec + "P-256", ec + "P-521", "secp521r1"),
                new Setup(ec + "P-384", ec + "P-256", "prime256v1"),
                new Setup(ec + "P-521", "rsa:2048", "secp384r1"),
                new Setup("ed25519", "ed25519", "prime256v1"))) {
            shell(ISSUE
                    + "issue server localhost '%s'; issue client quorate_replication '%s'"
                            .formatted(setup.serverKey(), setup.clientKey()));
            for (String version : List.of("TLSv1.2", "TLSv1.3")) {
                restartWith(version, setup.curve());
                for (String mode : List.of("sslmode=require", VERIFIED)) {
                    softly.assertThat(probe(mode + CLIENT))
                            .as("%s %s %s", setup, version, mode)
                            .contains("is a primary");
                }
            }
        }
        softly.assertAll();
    }

    @Test
    void a_source_may_have_a_certificate_with_any_usual_signature() throws Exception {
        rules(NODES.replace("host", "hostssl") + "scram-sha-256");
        shell(AUTHORITIES);
        SoftAssertions softly = new SoftAssertions();
        for (String signature : List.of("-sha384", "-sha512", "-sha256 -sigopt rsa_padding_mode:pss")) {
            shell(ISSUE + "issue server localhost rsa:2048 '" + signature + "'");
            restartWith("TLSv1.3", "prime256v1");
            for (String mode : List.of("sslmode=prefer", "sslmode=require", VERIFIED)) {
                // The JDBC driver cannot compute the channel binding for an RSA-PSS signature, and must not omit it.
                boolean isRefused = signature.contains("pss") && mode.equals("sslmode=require");
                softly.assertThat(probe(mode))
                        .as("%s %s", signature, mode)
                        .contains(isRefused ? "\"RSASSA-PSS\" does not support" : "is a primary");
            }
        }
        softly.assertAll();
    }

    @Test
    void the_files_for_a_source_may_have_every_form_that_libpq_accepts() throws Exception {
        rules(NODES.replace("host", "hostssl") + "cert");
        shell(AUTHORITIES + ISSUE + """
    issue server localhost rsa:2048; issue client quorate_replication rsa:2048
    openssl x509 -in client.crt -out leaf.crt
    cat other.crt root.crt middle.crt >bundle.crt
    openssl x509 -in root.crt -trustout -addtrust serverAuth -out trusted.crt
    openssl pkey -in client.key -traditional -out pkcs1.key
    openssl rsa -in client.key -traditional -outform der -out pkcs1.der
    openssl pkcs8 -topk8 -nocrypt -in client.key -outform der -out pkcs8.der
    openssl pkcs12 -export -in client.crt -inkey client.key -passout pass:secret -out client.p12
    openssl pkcs12 -in client.p12 -passin pass:secret -nodes -out bag.pem
    openssl pkcs12 -in client.p12 -passin pass:secret -passout pass:secret -out locked.pem
    openssl pkey -in client.key -traditional -aes128 -passout pass:secret | cat client.crt - >locked1.pem
    for name in root.crt client.crt client.key; do
        { printf '\\357\\273\\277'; sed 's/$/\\r/' $name; } >windows-$name
    done
    """);
        restartWith("TLSv1.3", "prime256v1");
        SoftAssertions softly = new SoftAssertions();
        for (String files : List.of(
                "root.crt client.crt pkcs1.key",
                "root.crt client.crt pkcs1.der",
                "root.crt client.crt pkcs8.der",
                "root.crt bag.pem bag.pem",
                "root.crt locked.pem client.key",
                "root.crt locked1.pem client.key",
                "trusted.crt client.crt client.key",
                "bundle.crt leaf.crt client.key",
                "windows-root.crt windows-client.crt windows-client.key")) {
            String options = "sslmode=verify-full sslrootcert=~/%s sslcert=~/%s sslkey=~/%s"
                    .formatted((Object[]) files.split(" ", -1));
            shell("psql -c '' 'host=localhost user=quorate_replication dbname=postgres " + options.replace("~/", "")
                    + "'");
            softly.assertThat(probe(options)).as(files).contains("is a primary");
        }
        softly.assertAll();
    }

    /** The server closes the connection while the client is still sending, so the client does not always get the alert. */
    @Test
    void a_source_that_rejects_the_client_certificate_is_not_silent() throws Exception {
        rules(NODES + "scram-sha-256");
        shell(AUTHORITIES + ISSUE + "issue client quorate_replication rsa:2048; cp other.crt clients.crt");
        for (String version : List.of("TLSv1.2", "TLSv1.3")) {
            restartWith(version, "prime256v1");
            for (int attempt = 0; attempt < 10; attempt++) {
                assertThat(probe("sslmode=require" + CLIENT)).as(version).contains("is running");
            }
        }
    }

    /** Starts the agent's main class, because only that applies the process-wide settings. */
    @Test
    void the_agent_program_connects_to_a_source_with_another_curve() throws Exception {
        rules(NODES + "scram-sha-256");
        restartWith("TLSv1.3", "secp384r1");
        assertThat(runCheck(home.resolve("curve.yaml"))).contains("is ready");
    }

    @Test
    void the_check_writes_a_file_without_the_name_and_log_of_the_source_and_keeps_an_edited_one() throws Exception {
        rules(NODES + "scram-sha-256");
        shell("""
    printf "cluster_name = old\\nlogging_collector = on\\nlog_filename = old\\nbackup.stanza = old\\nlog_line_prefix = 'a''b '\\n" >data/postgresql.auto.conf
    pg_ctl restart -D data -l log
    """);
        Path file = home.resolve("settings.yaml");

        assertThat(runCheck(file)).contains("omits logging_collector", "clusterctl apply " + file);

        assertThat(Files.readString(file))
                .contains("\n  log_line_prefix: 'a''b '\n", "\nhba:\n  - '")
                .doesNotContain("'old'", "logging_collector", "ident:");
        assertThat(runCheck(file)).contains("clusterctl apply " + file);
        Files.writeString(file, "edited");
        assertThat(runCheck(file)).contains("did not write", "log_line_prefix");
        assertThat(file).hasContent("edited");
    }

    private String runCheck(Path output) throws Exception {
        ProgramRun run = new Programs()
                .run(
                        List.of(
                                System.getProperty("java.home") + "/bin/java",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                "io.quorate.agent.AgentMain",
                                "adopt-check",
                                "--output=" + output,
                                "--source",
                                "host=localhost user=postgres sslmode=require port="
                                        + plain.settings().port()),
                        environment("admin"),
                        LIMIT);
        return run.output();
    }

    /** Selects the programs of the source's version, which need not be the installed one. */
    private Map<String, String> environment(String password) {
        return Map.of("PGPASSWORD", password, "PATH", plain.settings().binaries() + ":" + System.getenv("PATH"));
    }

    @Test
    void init_reports_the_password_of_the_source_as_kept_only_in_a_second_run(@TempDir Path directory)
            throws Exception {
        rules(NODES + "scram-sha-256");
        Path file = directory.resolve("secrets/replication.password");

        assertThat(init(directory)).contains("created " + file).doesNotContain("kept existing");
        assertThat(file).hasContent(PASSWORD);
        assertThat(init(directory)).contains("kept existing file " + file, "Start the agent on n1.");
    }

    private String init(Path directory) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int exitCode = UncheckedCli.of(environment(PASSWORD), out)
                .run(
                        "init",
                        "demo",
                        "n1=127.0.0.1",
                        "--config=" + directory.resolve("agent.yaml"),
                        "--directory=" + directory.resolve("lib"),
                        "--postgres-port=" + node.settings().port(),
                        "--source=host=localhost port=" + plain.settings().port());
        assertThat(exitCode).as(text.toString()).isZero();
        return text.toString();
    }

    @Test
    void an_ipv6_address_matches_the_certificate_in_its_short_form() throws Exception {
        Needs.require(
                NetworkInterface.getByInetAddress(InetAddress.getAllByName("::1")[0]) != null,
                "IPv6 on the loopback interface");
        rules(NODES + "scram-sha-256");
        shell("""
    openssl req -x509 -key server.key -subj /CN=db -addext subjectAltName=IP:::1 -out server.crt
    pg_ctl restart -D data -l log -o "-h ::1 -k $PWD --hba_file=$PWD/hba --ssl=on --ssl_cert_file=$PWD/server.crt --ssl_key_file=$PWD/server.key"
    """);
        assertThat(probe("host=::1 sslmode=verify-full sslrootcert=~/server.crt"))
                .contains("is a primary");
    }

    private void restartWith(String tlsVersion, String curve) {
        shell("""
    printf "ssl_max_protocol_version = '%s'\\nssl_ecdh_curve = %s\\n" >data/postgresql.auto.conf
    pg_ctl restart -D data -l log
    """.formatted(tlsVersion, curve));
    }

    @Test
    void only_a_verified_an_allowed_or_an_earlier_source_gets_the_password_in_clear_text() throws Exception {
        rules(NODES + "password");
        assertThat(probe("")).contains("asks for the password in clear text");
        assertThat(check("")).contains("has the method password");
        assertThat(SourcePreflight.supportsTls(source(""), PASSWORD)).isFalse();
        for (String options : List.of(
                "allow_cleartext=true",
                "allow_cleartext=true sslmode=require",
                "sslmode=verify-ca sslrootcert=~/server.crt")) {
            assertThat(probe(options)).contains("is a primary");
        }
        Source earlier = source("").with(SourceLogin.UNSPECIFIED);
        try (SourceProbe probe = new SourceProbe(earlier, PASSWORD, LIMIT)) {
            assertThat(probe.ask(List.of(), false).get(0).describe()).contains("is a primary");
            assertThat(probe.askingForClearText()).containsExactly(address);
        }
        follow(earlier);

        boolean hasRequireAuth =
                DataDirectoryProbe.majorVersion(node.settings().data()).orElseThrow() >= 16;
        node.done(node.server()
                .follow(
                        Upstream.ofSource(source(hasRequireAuth ? "" : "sslmode=require"), address, new Epoch(2)),
                        LIMIT));
        servers.await(
                () -> node.log()
                        .contains(hasRequireAuth ? "requested a cleartext password" : "channel binding required"),
                () -> "the WAL receiver withholds the password");
    }

    @Test
    void the_copied_rules_admit_no_further_clients_and_a_silent_host_does_not_prevent_tls() throws Exception {
        rules(NODES + "md5\nhost all all 0.0.0.0/0 reject\nhost all anna all md5");
        assertThat(check("", "postgres").settings().orElseThrow()).containsSubsequence("0.0.0.0/0 reject", "anna");
        assertThat(SourcePreflight.supportsTls(
                        source("host=localhost,localhost port="
                                + plain.settings().port() + ","
                                + node.settings().port()),
                        PASSWORD))
                .isTrue();

        rules(NODES + "md5\nhostssl all anna all trust\nhostnossl all bob all reject\nhost all all all md5");
        shell("pg_ctl restart -D data -l log -o \"-h 127.0.0.1 -k $PWD --hba_file=$PWD/hba\"");
        assertThat(check("", "postgres").settings().orElseThrow())
                .contains("'host all bob all reject'")
                .doesNotContain("anna");
    }

    @Test
    void only_a_host_that_does_not_answer_counts_as_silent() throws Exception {
        assertThat(cause("")).as("no rule").isEqualTo(Cause.ERROR);
        rules("host postgres quorate_replication all md5");
        assertThat(cause("")).as("no rule for replication").isEqualTo(Cause.ERROR);
        rules(NODES + "md5");
        assertThat(cause("sslmode=verify-full sslrootcert=~/server.crt host=127.0.0.1"))
                .isEqualTo(Cause.ERROR);
        assertThat(cause("sslmode=verify-full sslrootcert=~/other.crt")).isEqualTo(Cause.ERROR);
        assertThat(cause("sslrootcert=~/absent sslmode=verify-ca")).isEqualTo(Cause.ERROR);
        shell("psql -c \"ALTER ROLE quorate_replication PASSWORD 'changed'\"");
        assertThat(cause("")).isEqualTo(Cause.ERROR);
        shell("pg_ctl stop -D data");
        assertThat(cause("")).isEqualTo(Cause.SILENT);
    }

    @Test
    void the_check_names_the_superuser_of_a_source_without_the_usual_one() throws Exception {
        rules(NODES + "md5\nhostssl all all 127.0.0.1/32 scram-sha-256");
        shell("psql -c \"CREATE ROLE \\\"The DBA\\\" SUPERUSER LOGIN PASSWORD 'admin'; ALTER ROLE postgres NOLOGIN\"");
        SourceCheck.Report refused = check("", "The DBA");
        assertThat(refused.isReady()).isFalse();
        assertThat(refused.lines().toString()).contains("CREATE ROLE postgres SUPERUSER LOGIN");

        try (ServerSession admin = ServerSessions.openSource(
                Upstream.ofSource(source(""), address, Epoch.NONE), "The DBA", "admin", false, Deadline.in(LIMIT))) {
            admin.execute("CREATE ROLE dba SUPERUSER LOGIN");
        }
        assertThat(check("", "The DBA").lines().toString()).contains("is ready", "postgres.superuser: dba");
        assertThat(SourcePreflight.otherSuperuser("postgres", source(""), PASSWORD))
                .contains("dba");
        assertThat(SourcePreflight.otherSuperuser("dba", source(""), PASSWORD)).isEmpty();
    }

    @Test
    void the_check_names_subscriptions_and_what_would_break_a_clone() throws Exception {
        rules(NODES + "md5");
        shell("""
                psql -c "CREATE SUBSCRIPTION feed CONNECTION 'host=$PWD/none password=hidden' PUBLICATION p WITH (connect = false)"
                mkdir space; psql -c 'ALTER SUBSCRIPTION feed ENABLE' -c "CREATE TABLESPACE space LOCATION '$PWD/space'"
                echo "include_if_exists '$PWD/optional.conf'" >>data/postgresql.conf
                """);
        assertThat(check("")).contains("is ready", "feed in database postgres").doesNotContain("hidden");
        shell("""
                mkdir -m 0 data/lost+found; ln -sfn $PWD/absent/space data/new; mv -T data/new data/pg_tblspc/*
                echo "include '$PWD/absent.conf'" >>data/postgresql.conf
                psql -c "SELECT pg_create_physical_replication_slot('s' || generate_series(1, 10))"
                """);
        assertThat(check(""))
                .contains(
                        "lost+found",
                        "cannot write to the tablespace",
                        "absent.conf, which",
                        "raise max_replication_slots")
                .doesNotContain("is ready");
        shell("rmdir data/lost+found");
    }

    @Test
    void a_node_follows_large_segments_and_a_rewind_keeps_the_cluster_wide_parameters() throws Exception {
        rules(NODES + "md5");
        shell("""
                psql -c "ALTER SYSTEM SET work_mem = '7MB'"
                pg_ctl stop -D data; pg_resetwal --wal-segsize=64 data
                sed -i /^m.._wal_size/d data/postgresql.conf; sed -i 's/$/ --min_wal_size=128MB/' data/postmaster.opts
                pg_ctl restart -D data -l log
                """);
        follow(source(""));
        assertThat(node.nodeSettings().problems(parameter("min_wal_size", "80MB"), LIMIT))
                .singleElement()
                .asString()
                .contains("at least 128MB");
        assertThat(node.nodeSettings().problems(parameter("min_wal_size", "128MB"), LIMIT))
                .isEmpty();

        SettingsVersion version = new SettingsVersion(1, parameter("work_mem", "9MB"), "a test", 0);
        node.nodeSettings().recorded(version);
        node.nodeSettings().apply(version, LIMIT);
        node.execute("ALTER SYSTEM RESET work_mem");
        servers.promote(node, 5);
        node.done(node.server().stopFast(LIMIT));
        shell("psql -c 'CREATE TABLE later ()'");
        node.done(node.server().rewindTo(Upstream.ofSource(source(""), address, new Epoch(6)), LIMIT));
        assertThat(node.query("SELECT setting FROM pg_file_settings WHERE name = 'work_mem'"))
                .containsExactly("9MB");
    }

    private static PostgresSettings parameter(String name, String value) {
        return new PostgresSettings(Map.of(name, value), List.of(), List.of());
    }

    private Cause cause(String options) throws InterruptedException {
        try (SourceProbe probe = new SourceProbe(source(options), PASSWORD, LIMIT)) {
            return ((SourceHost.Unknown) probe.ask(List.of(), false).get(0)).cause();
        }
    }

    @Test
    void a_node_clones_and_follows_a_standby_of_the_source() throws Exception {
        rules(NODES + "md5\nlocal replication postgres trust");
        ServerConfig relay = servers.node(2).settings();
        shell(
                "pg_basebackup -R -c fast -N -D %1$s; pg_ctl start -D %1$s -l relay.log -o \"-h 127.0.0.1 -p %2$d -k $PWD --hba_file=$PWD/hba\""
                        .formatted(relay.data(), relay.port()));
        servers.await(
                () -> plain.runManually(
                                "psql",
                                "-XAt",
                                "-Upostgres",
                                "-h" + home,
                                "-p" + relay.port(),
                                "-cTABLE pg_stat_wal_receiver")
                        .output()
                        .contains("streaming"),
                () -> "the standby streams");
        shell("echo 'host all postgres all md5' >>hba; pg_ctl reload -D " + relay.data());
        Source source = source("port=" + relay.port());
        assertThat(check("port=" + relay.port())).contains("is ready", "follows a standby");
        try (SourceProbe probe = new SourceProbe(source, PASSWORD, LIMIT)) {
            follow(source, ((SourceHost.Known) probe.ask(List.of(), true).get(0)).server());
            shell("psql -c 'CREATE TABLE later ()'; pg_ctl stop -D data");
            servers.await(
                    () -> node.query("SELECT to_regclass('later')::text").contains("later"), () -> "the table arrives");
            assertThat(probe.ask(List.of(), true).get(0).describe()).doesNotContain("receives WAL");
        }
        assertThat(check("port=" + relay.port())).doesNotContain("is ready");

        shell(
                "psql -h $PWD -p %d -c \"ALTER SYSTEM SET primary_conninfo = ''\" -c 'SELECT pg_reload_conf()'; pg_ctl restart -D data -l log; psql -c 'CREATE TABLE ahead ()'"
                        .formatted(relay.port()));
        node.done(node.server().follow(Upstream.ofSource(source(""), address, new Epoch(2)), LIMIT));
        servers.await(
                () -> node.query("SELECT to_regclass('ahead')::text").contains("ahead"),
                () -> "the node overtakes the standby");
        assertThat(node.queryUpstream(Upstream.ofSource(source, source.hosts().get(0), new Epoch(3)))
                        .reason())
                .contains("is behind this node");
    }

    private ClusterState follow(Source source) {
        return follow(source, new SourceServer(address, true, new WalPosition(new Timeline(1), new Lsn(1)), List.of()));
    }

    private ClusterState follow(Source source, SourceServer server) {
        ClusterState state = ClusterStates.bootstrapped()
                .change()
                .standby(Optional.of(new StandbyCluster(
                        StandbyCluster.Phase.FOLLOWING, source, Epoch.NONE, Optional.of(server), Optional.empty())))
                .build();
        node.server().context().cluster().set(state);
        Upstream upstream = Upstream.ofSource(source, server.address(), new Epoch(1));
        node.done(node.server().cloneFrom(upstream, LIMIT));
        node.done(node.server().startFenced(LIMIT));
        node.done(node.server().follow(upstream, LIMIT));
        servers.await(() -> node.observe().receiver().isStreaming(), () -> "the node streams");
        return state;
    }

    private String problems(ClusterState state) throws IOException {
        access.check(state);
        return node.server().context().problems().remarks().problems().toString();
    }

    /** Returns the logins that succeed, each as a role and an sslmode. */
    private static List<String> admitted(TestServer server) {
        return Stream.of("postgres disable", "postgres require", "anna disable", "bob require")
                .filter(login -> server.runManually(
                                "psql",
                                "-Xc",
                                "",
                                "host=127.0.0.1 sslcert=/none dbname=postgres password=admin port="
                                        + server.settings().port() + " user=" + login.replace(" ", " sslmode="))
                        .isSuccess())
                .toList();
    }

    private Source source(String options) {
        return ConnectionString.parse(
                        "host=localhost port=" + plain.settings().port() + " " + options.replace("~", home.toString()))
                .toSource("", "");
    }

    private String probe(String options) throws InterruptedException {
        try (SourceProbe probe = new SourceProbe(source(options), PASSWORD, LIMIT)) {
            return probe.ask(List.of(), false).get(0).describe();
        }
    }

    private String check(String options) throws IOException, InterruptedException {
        return check(options, "postgres").lines().toString();
    }

    private SourceCheck.Report check(String options, String user) throws IOException, InterruptedException {
        return new SourceCheck(
                        source(options),
                        user,
                        "admin",
                        Optional.of(plain.settings().binaries()),
                        false)
                .run();
    }

    private ServerSession admin() throws SQLException {
        return ServerSessions.openSource(
                Upstream.ofSource(source(""), address, Epoch.NONE), "postgres", "admin", false, Deadline.in(LIMIT));
    }

    private void rules(String more) throws IOException {
        Files.writeString(home.resolve("hba"), "local all postgres trust\n" + ADMIN + more + "\n");
        shell("pg_ctl reload -D data; psql -c ''");
    }

    private void shell(String script) {
        ProgramRun run = plain.runManually(
                "/bin/sh",
                "-ec",
                "umask 077; cd %s; export PATH=%s:$PATH PGHOST=$PWD PGUSER=postgres PGPORT=%d\n"
                                .formatted(
                                        home,
                                        plain.settings().binaries(),
                                        plain.settings().port())
                        + script);
        assertThat(run.isSuccess()).as(run.output()).isTrue();
    }
}
