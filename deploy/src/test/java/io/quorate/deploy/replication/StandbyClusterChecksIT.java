package io.quorate.deploy.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.FreshHosts;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the checks of a promotion against a plain primary on n1 with a standby on n2. Needs root. */
@Tag("slow")
@Tag("sites")
@Requires(namespaces = true)
class StandbyClusterChecksIT {
    private static final String PROMOTE = "standby-cluster promote";
    private static final String START = "pg_ctl start -l $PGDATA.log";
    private static final String HEALTHY = "wait --for healthy --timeout 90s";

    private final FreshHosts hosts = new FreshHosts(List.of("n1", "n2", "n3"));

    StandbyClusterChecksIT() throws IOException {}

    @BeforeEach
    void startSource() {
        run("n1", """
                initdb -N -U postgres -E UTF8 -k --pwfile <(echo $PGPASSWORD)
                printf 'host %s all all scram-sha-256\\n' all replication >$PGDATA/pg_hba.conf
                cat >>$PGDATA/postgresql.conf <<END
                listen_addresses = '*'
                unix_socket_directories = ''
                wal_keep_size = 1GB
                wal_retrieve_retry_interval = 500
                password_encryption = 'scram-sha-256'
                END
                """ + START);
        sql("n1", "CREATE ROLE quorate_replication LOGIN REPLICATION PASSWORD 'secret'");
        run("n1", "quorate-agent adopt-check --source host=$PGHOST | grep ';$' | psql");
        run("n2", "pg_basebackup -R -N -c fast -D $PGDATA -h " + hosts.address("n1") + "; " + START);
    }

    @AfterEach
    void removeHosts() throws IOException {
        hosts.close();
    }

    @Test
    void a_cluster_follows_a_standby_and_cuts_over_after_a_discarded_promotion() {
        HostedCluster east = new HostedCluster(hosts, "east", List.of("n3"));
        east.create("--source 'password=secret host=" + hosts.address("n2") + "'");
        east.succeed(HEALTHY);
        assertThat(refusal(east, " --source-is-off")).contains("is still connected");
        String demote = "standby-cluster demote --yes --source host=" + hosts.address("n1");
        run("n2", "pg_ctl stop");
        east.await("misses its source", status -> status.hasProblem("source_unavailable", ""));
        east.succeed(demote);
        east.succeed(HEALTHY);

        sql("n1", "ALTER ROLE quorate_replication PASSWORD 'changed'");
        run("n1", "pg_ctl stop; " + START);
        assertThat(refusal(east, " --source-is-off")).contains("password authentication failed", "may be a primary");
        east.succeed(PROMOTE + " --source-is-off --ignore-unknown-role");
        east.await("warns of the source", status -> status.hasProblem("source_role_unknown", ""));
        sql("n1", "ALTER ROLE quorate_replication PASSWORD 'secret'");
        east.succeed(demote);
        east.awaitFollowing();

        sql(
                "n1",
                "CREATE SUBSCRIPTION feed CONNECTION 'host=$PGDATA' PUBLICATION p WITH (connect = false); ALTER SUBSCRIPTION feed ENABLE; CREATE TABLE old ()");
        awaitTable("n3", "old");
        run("n1", "echo work_mem = 7MB >>$PGDATA/postgresql.conf; pg_ctl reload");
        assertThat(refusal(east, " --dry-run"))
                .contains("no confirmation is needed", "feed in database", "work_mem")
                .doesNotContain("obstacle");

        restartAsStandbyOf(east.addresses() + "," + hosts.address("n2"));
        assertThat(refusal(east, "")).contains("another cluster could take over too");
        restartAsStandbyOf(east.addresses());
        assertThat(east.succeed(PROMOTE + " --wait 30s")).contains("no loss");
        sql("n3", "CREATE TABLE later ()");
        awaitTable("n1", "later");
    }

    @Test
    void a_promotion_in_place_keeps_the_commits_that_only_the_former_primary_has() {
        HostedCluster east = new HostedCluster(hosts, "east", List.of("n1", "n2", "n3"));
        ProgramRun init = east.init("--adopt --data $QUORATE_POSTGRES_DATA --witness n3 --source 'password=secret host="
                + hosts.address("n1") + "," + hosts.address("n2") + "'");
        assertThat(init.exitCode()).as(init.output()).isZero();
        hosts.startService("n1");
        run("n2", FreshHosts.joinCommands(init).get(0) + " --adopt --data $PGDATA");
        hosts.startService("n2");
        hosts.useAsWitness("n3");
        run("n3", FreshHosts.joinCommands(init).get(1));
        hosts.startService("n3");
        run("n2", "pg_ctl stop");
        east.await("adopts n2", status -> status.state("n2").equals("streaming"));

        run("n1", "sed -i '1i host replication all all reject' $PGDATA/pg_hba.conf; pg_ctl reload");
        sql("n1", "SELECT pg_terminate_backend(pid), pg_sleep(1) FROM pg_stat_replication");
        sql("n1", "CREATE TABLE latest ()");
        run("n1", "pg_ctl stop");
        assertThat(refusal(east, " --source-is-off --wait 5s")).contains("create standby.signal");
        run("n1", "touch $PGDATA/standby.signal");
        assertThat(east.succeed(PROMOTE + " --source-is-off")).contains("n1 is the primary");
        awaitTable("n2", "latest");
    }

    @Test
    void a_cluster_follows_a_source_without_the_role_postgres() {
        run("n2", "pg_ctl stop");
        sql("n1", "CREATE ROLE helper SUPERUSER LOGIN PASSWORD 'secret'");
        run("n1", """
                psql -U helper -d postgres -c "ALTER ROLE postgres RENAME TO dba" -c "ALTER ROLE dba PASSWORD 'secret'"
                psql -U dba -d postgres -c "DROP ROLE helper"
                quorate-agent adopt-check --source "host=$PGHOST user=dba" | grep 'postgres.superuser: dba'
                """);
        HostedCluster east = new HostedCluster(hosts, "east", List.of("n3"));

        east.create("--source 'password=secret host=" + hosts.address("n1") + "'");

        east.succeed(HEALTHY);
        run("n1", "psql -U dba -d postgres -c 'CREATE TABLE copied ()'; pg_ctl stop");
        east.succeed(PROMOTE + " --source-is-off");
        run("n3", "psql -U dba -d postgres -c 'INSERT INTO copied DEFAULT VALUES'");
    }

    private static String refusal(HostedCluster cluster, String options) {
        ProgramRun run = cluster.run(PROMOTE + options);
        System.out.println(PROMOTE + options + "\n" + run.output());
        assertThat(run.exitCode()).isOne();
        return run.stderr();
    }

    private void restartAsStandbyOf(String addresses) {
        sql(
                "n1",
                "ALTER SYSTEM SET primary_conninfo = 'user=quorate_replication password=secret host=" + addresses
                        + "'");
        run("n1", "pg_ctl stop; touch $PGDATA/standby.signal; " + START);
    }

    private void awaitTable(String host, String table) {
        run(
                host,
                "for i in {1..80}; do psql -c 'TABLE " + table
                        + "' 2>/dev/null && exit; sleep 0.5; done; tail $PGDATA.log; false");
    }

    private void sql(String host, String statements) {
        run(host, "psql -c \"" + statements + "\"");
    }

    private void run(String host, String script) {
        ProgramRun run = hosts.runUnrecorded(
                host,
                "set -e; cd; export PATH=%s:$PATH PGDATA=%s PGHOST=%s PGUSER=postgres PGPASSWORD=secret\n"
                                .formatted(LocalCluster.postgresPrograms(), hosts.data(host), hosts.address(host))
                        + script);
        assertThat(run.exitCode())
                .as(() -> script + "\n" + run.output() + LocalCluster.end(hosts.log(host)))
                .isZero();
    }
}
