package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks the unit file settings without which systemd's defaults would terminate PostgreSQL. This test does not run
 * systemd.
 */
class ServiceUnitTest {
    private static final Path FILES = Path.of(System.getProperty("basedir", "")).resolve("src/main/systemd");

    private static List<String> unit() throws IOException {
        return Files.readAllLines(FILES.resolve("quorate-agent.service"));
    }

    /** systemd logs a warning at every start for a variable that is referenced but not set. */
    @Test
    void the_options_of_the_pgbouncer_service_have_a_default() throws IOException {
        assertThat(Files.readAllLines(FILES.resolve("quorate-pgbouncer.service")))
                .contains("Environment=FOLLOW_OPTIONS=");
    }

    @Test
    void the_lease_directory_is_made_at_boot_and_nothing_removes_it() throws IOException {
        assertThat(unit()).noneMatch(line -> line.startsWith("RuntimeDirectory"));
        // The last field is the age at which files are deleted.
        assertThat(Files.readAllLines(FILES.resolve("quorate-agent.conf")))
                .contains("d /run/quorate 0750 postgres postgres -");
    }

    @Test
    void a_restart_signals_the_agent_alone() throws IOException {
        assertThat(unit()).filteredOn(line -> line.startsWith("KillMode")).containsExactly("KillMode=process");
    }

    /**
     * During a system shutdown, only root can find out that the job is a stop. Without root privileges, the guards
     * would keep running.
     */
    @Test
    void a_shutdown_stops_the_whole_node_while_the_network_is_there() throws IOException {
        assertThat(unit())
                .contains(
                        "After=network-online.target",
                        "After=remote-fs.target",
                        "ExecStop=+/bin/sh /usr/lib/quorate/libexec/stop-unit")
                .anyMatch(line -> line.startsWith("ExecStopPost=+/bin/sh /usr/lib/quorate/libexec/stop-unit "));
    }

    @Test
    void the_agent_gets_what_it_needs_to_protect_itself_from_load() throws IOException {
        assertThat(unit())
                .contains(
                        "Delegate=cpu memory io",
                        "DelegateSubgroup=agent",
                        "AmbientCapabilities=CAP_SYS_NICE",
                        "Environment=AGENT_LOAD_PROTECTION=cgroup,realtime");
    }

    @Test
    void the_unit_sets_the_socket_directory_that_psql_uses() throws IOException {
        assertThat(unit()).contains("Environment=QUORATE_AGENT_SOCKET_LINK_DIRECTORY=/run/postgresql");
    }
}
