package io.quorate.agent.feature.detach;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.feature.adoption.AdoptedServer;
import io.quorate.agent.feature.adoption.SlotChoices;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.postgres.config.DataDirectoryRules;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a server that starts from a node's data rejects the clients that the node rejects. */
@Tag("sites")
class InheritedRulesIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String OWN = "host all report 10.0.0.0/8 scram-sha-256\n";
    private static final String SHARED = "host all app all reject";
    private static final SettingsVersion RESTRICTED = new SettingsVersion(
            1, new PostgresSettings(Map.of(), List.of(SHARED), List.of("admins root postgres")), "olga", 1);

    private final TestServers servers = TestServers.create(2);
    private final TestServer a = servers.node(0);
    private final TestServer b = servers.node(1);

    InheritedRulesIT() throws IOException {}

    @BeforeEach
    void start() {
        servers.makePrimary(a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void a_new_standby_has_the_cluster_wide_rules_before_its_first_client() {
        b.nodeSettings().recorded(RESTRICTED);
        servers.makeStandby(b, a);
        assertThatThrownBy(b::connectAsApplication).hasMessageContaining("pg_hba.conf rejects");
    }

    @Test
    @Tag("slow")
    void a_clone_and_a_cluster_from_restored_data_get_the_nodes_own_rules() throws Exception {
        Files.writeString(a.settings().userHba().resolveSibling("staff"), "report");
        Files.writeString(a.settings().userHba(), OWN.replace("report", "@staff"));
        a.nodeSettings().apply(RESTRICTED, LIMIT);
        var _ = a.upkeep().reconcile(true, LIMIT);
        b.done(b.server().cloneFrom(a.asUpstream(), LIMIT));
        Files.deleteIfExists(b.settings().userHba());

        assertThat(new AdoptedServer(b.server().context(), Optional::empty, () -> false, SlotChoices.NONE)
                        .settings(PostgresSettings.NONE)
                        .settings()
                        .hbaLines())
                .containsExactly(SHARED, OWN.strip(), "host all all all reject", "host replication all all reject");
        servers.startStandby(b, a);
        assertThat(b.settings().userHba()).hasContent(OWN);
        assertThatThrownBy(b::connectAsApplication).hasMessageContaining("no pg_hba.conf entry");

        Files.writeString(a.dataFile("pg_hba.conf"), "# edited\n", StandardOpenOption.APPEND);
        new DataDirectoryRules(a.server().context()).update();
        assertThat(a.dataFile("pg_hba.conf")).content().endsWith("# edited\n");
    }

    @Test
    @Tag("slow")
    void a_detached_server_keeps_the_rules() throws Exception {
        Files.writeString(a.settings().userHba(), "host all all all trust\n");
        a.nodeSettings().apply(RESTRICTED, LIMIT);
        a.done(a.server().stopFast(LIMIT));
        Path home = a.settings().data().resolveSibling("");
        Guard none = new Guard(
                Path.of("src/main/guard/guard.sh"),
                a.settings().data(),
                home.resolve("lease"),
                new ProcUptimeClock(),
                BootId.read());
        List<String> report = a.done(
                new DataDetach(a.settings(), a.account(), a.processes(), none, home.resolve("etc")).detach(LIMIT));

        String port = String.valueOf(a.settings().port());
        a.runManually(
                "pg_ctl",
                "start",
                "-D",
                a.settings().data().toString(),
                "-l",
                home + "/log",
                "-o",
                "-p " + port + " -k " + home);
        assertThatThrownBy(a::connectAsApplication).hasMessageContaining("pg_hba.conf rejects");
        assertThat(a.dataFile("pg_hba.conf")).content().contains("local all \"postgres\" peer\n");
        assertThat(a.runManually("psql", "-Xc", "", "host=127.0.0.1 dbname=postgres user=quorate_agent port=" + port)
                        .output())
                .contains("pg_hba.conf rejects");
        assertThat(a.dataFile("pg_ident.conf")).content().contains("admins root postgres");
        a.runManually("pg_ctl", "stop", "-D", a.settings().data().toString());
        Files.delete(a.settings().userHba());
        assertThat(new AdoptedServer(a.server().context(), Optional::empty, () -> false, SlotChoices.NONE)
                        .settings(PostgresSettings.NONE)
                        .settings()
                        .hbaLines())
                .contains(SHARED);
        assertThat(report).noneMatch(line -> line.contains("access rules no longer apply"));
    }
}
