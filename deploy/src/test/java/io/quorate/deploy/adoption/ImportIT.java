package io.quorate.deploy.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that the commands printed by {@code quorate-agent import} can be run in a shell unchanged. */
@ExtendWith(SharedCluster.class)
@Tag("adoption")
@Tag("slow")
class ImportIT {
    private static final String PATRONI = """
            scope: batman
            name: n1
            bootstrap:
              dcs:
                slots: {backup: {type: physical}}
                postgresql:
                  parameters:
                    work_mem: 12MB
                    log_line_prefix: '%m <%p> '
                    archive_command: test ! -f '/a b/%f' && cp %p '/a b/%f'
                  pg_hba: ['host all app 127.0.0.1/32 scram-sha-256', 'local all all peer']
                  pg_ident: ['staff anna@EXAMPLE.COM anna']
            postgresql: {connect_address: '127.0.0.1:5432', data_dir: /data}
            """;

    @Test
    void the_printed_commands_give_a_cluster_the_settings_of_patroni(Incident incident) throws IOException {
        LocalCluster cluster = incident.cluster();
        Path file = Files.writeString(cluster.directory.resolve("patroni.yml"), PATRONI);
        String printed = cluster.succeed(
                        cluster.directory.resolve("dist/bin/quorate-agent").toString(),
                        "import",
                        file.toString(),
                        "--settings-commands")
                .stdout();
        String commands =
                printed.substring(printed.indexOf("clusterctl settings set"), printed.indexOf("# Settings without"));

        cluster.succeed(
                "/bin/bash",
                "-ec",
                "clusterctl() { '" + LocalCluster.SCRIPTS.resolve("clusterctl") + "' \"$@\" --timeout=60; }\n"
                        + commands);

        String settings = cluster.succeed("clusterctl", "settings", "show").stdout();
        assertThat(settings)
                .contains("host all app 127.0.0.1/32 scram-sha-256", "staff anna@EXAMPLE.COM anna", "backup");
        for (String node : cluster.names()) {
            assertThat(shown(cluster, node, "work_mem")).isEqualTo("12MB");
            assertThat(shown(cluster, node, "log_line_prefix")).isEqualTo("%m <%p> ");
            assertThat(shown(cluster, node, "archive_command")).isEqualTo("test ! -f '/a b/%f' && cp %p '/a b/%f'");
        }
        cluster.succeed("clusterctl", "settings", "edit", "--file=/dev/null", "--accept-loss", "--timeout=60");
    }

    /**
     * Returns a parameter as the server read it from its files, because SHOW hides archive_command while archiving is
     * off.
     */
    private static String shown(LocalCluster cluster, String node, String name) {
        String query = "SELECT setting FROM pg_file_settings WHERE name = '" + name + "' ORDER BY seqno DESC LIMIT 1";
        return cluster.succeed("psql", node, "-Atc", query).stdout().replaceFirst("\n$", "");
    }
}
