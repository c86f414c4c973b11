package io.quorate.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.FreshHosts;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Plants secrets in every kind of configuration of a real node, and searches its output and support bundles for them. */
@Tag("slow")
@Tag("security")
class SupportBundleIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Every planted secret contains one of these. The last three would pass as numbers and as known words. */
    private static final List<String> PLANTED = List.of("zq7", "9081726354", "5647382910", "standby lease table");

    private static final String BEFORE_START = """
            set -e
            echo zq7application > $HOME/n1/etc/secrets/application.password
            printf '[global]\\nrepo1-cipher-pass=zq7cipher\\n' > $HOME/pgbackrest.conf
            printf '#!/bin/sh\\necho $CLOUD_LOGIN 5647382910; cat $HOME/pgbackrest.conf $HOME/n1/etc/secrets/*.password; exit 1\\n' > $HOME/hook
            chmod 700 $HOME/hook
            printf '# zq7yaml\\nhooks:\\n  on_role_change: %s\\n' $HOME/hook >> $QUORATE_CONFIG
            CLOUD_LOGIN=zq7environment setsid --fork quorate-agent run </dev/null >>$HOME/n1.log 2>&1
            until (exec 3<>/dev/tcp/$address/7401) 2>/dev/null; do sleep 0.2; done
            """;

    private static final String CLUSTER_WIDE = """
            set -e
            clusterctl --timeout 30s settings set --yes 'archive_command=upload -p zq7former %p' app.pin=9081726354 work_mem=17MB
            clusterctl --timeout 30s settings set --yes 'archive_command=upload zq7archive %p' 'app.phrase=standby lease table' \\
              --add-hba 'host unused all 127.0.0.9/32 ldap ldapserver=127.0.0.1 ldapbasedn=x ldapbinddn=y ldapbindpasswd="zq7 zq7ldap"'
            ! clusterctl --timeout 30s settings set --yes work_mem=zq7refused 2>/dev/null
            ! clusterctl --timeout 30s settings set --yes 'standby.restore_command=fetch zq7incomplete'
            ! clusterctl --timeout 30s settings set --yes --add-hba 'host unused all all ldap ldapbindpasswd=zq7a zq7b'
            """;

    private static final String LOCAL = """
            set -e
            cd $QUORATE_STATE_DIRECTORY
            psql -h $PWD/postgres/socket -c "ALTER SYSTEM SET archive_cleanup_command = 'true zq7system'" \\
              -c "ALTER SYSTEM SET primary_conninfo = 'password=zq7conninfo'" -c "ALTER ROLE app PASSWORD 'zq7role'"
            echo "app.included = 'zq7included'" > more.conf
            cat >> postgresql.user.conf <<END
            # zq7comment
            geqo_effort = 7 # zq7trailing
            ssl_passphrase_command = 'echo zq7passphrase'
            restore_command = 'fetch zq7restore'
            archive_command = 'upload zq7local'
            include 'more.conf'
            END
            clusterctl reload || true
            """;
    private static final String VIEWED = """
            for command in status events history check 'explain why-not n1' operations 'backup list' 'settings show' 'settings history' 'settings diff'; do
                clusterctl --timeout 30s --access $HOME/viewer.pem -o json $command
            done
            for path in patroni cluster history metrics ui/now.json ui/hour.json ui/events.json; do
                exec 3<>/dev/tcp/127.0.0.1/8008
                printf 'GET /%s HTTP/1.0\\r\\n\\r\\n' $path >&3
                cat <&3
            done
            """;
    private static final String INVALID = """
            set -e
            cd $QUORATE_STATE_DIRECTORY
            cat >> postgresql.user.conf <<END
            temp_buffers = 'zq7invalid'
            zq7stray
            END
            echo 'host unused all 127.0.0.9/32 radius radiusservers=127.0.0.1 radiussecrets=zq7radius # zq7rule' >> pg_hba.user.conf
            echo 'status_interval: zq7setting' >> $QUORATE_CONFIG
            ! clusterctl reload
            """;

    @Test
    @Requires(namespaces = true)
    void a_bundle_has_no_secrets_and_needs_an_operator_but_no_quorum() throws IOException {
        try (FreshHosts hosts = new FreshHosts(List.of("n1", "n2"))) {
            List<String> secrets = plant(hosts);
            assertOutputIsMasked(hosts, secrets);
            run(hosts, INVALID, 0);
            hosts.awaitThat(
                    "the status quotes an invalid value",
                    TIMEOUT,
                    () -> hosts.type("n1", "clusterctl status -o json").stdout().contains("zq7"));

            assertThat(hosts.log("n1"))
                    .content()
                    .contains("zq7environment", "zq7application")
                    .doesNotContain("zq7cipher");

            Map<String, String> all = bundle(hosts, "all.zip", 0, secrets);
            assertThat(all).containsKeys("versions.json", "n1/history.json", "n2/status.json", "n2/agent.log");
            assertThat(all.get("n1/postgresql.conf")).contains("geqo_effort = '7'", "app.included = <removed>");
            assertThat(all.get("n1/postgresql.auto.conf")).contains("archive_cleanup_command = <removed>");
            assertThat(all.get("n1/pg_hba.user.conf")).contains("127.0.0.9/32", "radiussecrets=<removed>");
            assertThat(all.get("n2/cluster-settings.txt")).contains("work_mem = '17MB'", "ldapbindpasswd=<removed>");
            assertThat(all.get("n1/agent-settings-at-start.txt")).contains("postgres.data: " + hosts.data("n1"));
            assertThat(all.get("n1/errors.txt")).contains("the agent configuration file is invalid");
            assertThat(all.get("n1/agent.log")).contains("the first primary has no data yet: run initdb");
            assertThat(all.get("n1/events.json")).contains("hook_failed");

            assertThat(run(hosts, "clusterctl support-bundle --file $HOME/all.zip", 2))
                    .contains("expected a new file");
            assertThat(run(hosts, "clusterctl --access $HOME/viewer.pem support-bundle --file $HOME/viewer.zip", 1))
                    .contains("viewer");
            assertThat(hosts.log("n1").resolveSibling("viewer.zip")).doesNotExist();

            hosts.stop("n2");
            Map<String, String> partial = bundle(hosts, "partial.zip", 5, secrets);
            assertThat(partial).containsKeys("n1/status.json", "n1/events.json", "n1/agent.log");
            assertThat(partial.get("missing-nodes.txt")).startsWith("n2: ");
        }
    }

    private static void assertOutputIsMasked(FreshHosts hosts, List<String> secrets) {
        hosts.awaitThat("the status reports the parameters", TIMEOUT, () -> {
            String status = hosts.type("n1", "clusterctl status -o json").stdout();
            return status.contains("reset primary_conninfo") && status.contains("restore_command = ");
        });
        assertThat(run(hosts, VIEWED, 0))
                .doesNotContain(secrets)
                .doesNotContain("404 Not Found")
                .contains("upload (hidden 2)", "17MB", "quorate_is_primary");
        assertThat(run(hosts, "clusterctl settings show", 0)).contains("zq7archive", "zq7ldap");
        // The hook prints secrets without a label, which only the support bundle omits.
        assertThat(hosts.records().replaceAll("the role hook exited.*", "")).doesNotContain(secrets);
        assertThat(hosts.network().pids("n1").stream()
                        .map(NodeProcesses::commandLine)
                        .toList()
                        .toString())
                .contains("AgentMain")
                .doesNotContain(secrets);
    }

    /** Creates the cluster, and returns the planted secrets and the generated ones. */
    private static List<String> plant(FreshHosts hosts) {
        String join = run(
                        hosts,
                        "quorate-agent init demo n1=" + hosts.address("n1") + " n2=" + hosts.address("n2")
                                + " --witness n2 --http 0.0.0.0",
                        0)
                .lines()
                .filter(line -> line.startsWith("quorate-agent join"))
                .findFirst()
                .orElseThrow();
        run(hosts, "address=" + hosts.address("n1") + "\n" + BEFORE_START, 0);
        hosts.useAsWitness("n2");
        assertThat(hosts.type("n2", join).exitCode()).isZero();
        hosts.startService("n2");
        hosts.awaitHealthy(0, TIMEOUT);
        run(
                hosts,
                "quorate-agent access monitoring --viewer --file $HOME/viewer.pem; echo '# " + join
                        + "' >> $QUORATE_CONFIG",
                0);
        assertThat(run(hosts, CLUSTER_WIDE, 0)).doesNotContain(PLANTED);
        assertThat(run(hosts, LOCAL, 0)).doesNotContain(PLANTED);
        List<String> secrets = new ArrayList<>(PLANTED);
        secrets.add(join.substring(join.lastIndexOf('.') + 1));
        secrets.addAll(run(hosts, "grep -rhE '^[A-Za-z0-9+/=_-]{16,}$' $HOME/n1/etc/secrets $HOME/n?/state/tls", 0)
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("exit code"))
                .toList());
        return secrets;
    }

    private static Map<String, String> bundle(FreshHosts hosts, String name, int exitCode, List<String> secrets)
            throws IOException {
        Path file = hosts.log("n1").resolveSibling(name);
        run(hosts, "umask 0; clusterctl support-bundle --file " + file, exitCode);
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        Map<String, String> files = new TreeMap<>();
        try (ZipFile zip = new ZipFile(file.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                String text = new String(zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8);
                assertThat(text).as(entry.getName()).doesNotContain(secrets);
                files.put(entry.getName().replace("quorate-support/", ""), text);
            }
        }
        return files;
    }

    private static String run(FreshHosts hosts, String script, int exitCode) {
        ProgramRun run = hosts.type("n1", script);
        assertThat(run.exitCode()).as(() -> script + "\n" + run.output()).isEqualTo(exitCode);
        return run.output();
    }
}
