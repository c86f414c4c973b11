package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.PortBases;
import io.quorate.deploy.harness.AgentHome;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.UnpackedPrograms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how the packaged programs respond to user errors: with the name of the invalid item, the expected value and an
 * exit code.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("maintenance")
class WrongInputIT {
    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final int USAGE = 2;
    private static final int CONFIGURATION = 3;
    private static final int PRECONDITION = 4;
    private static final int NO_QUORUM = 3;

    private UnpackedPrograms programs;
    private AgentHome home;

    @BeforeAll
    void unpack() throws IOException {
        programs = UnpackedPrograms.ofThisRun();
        home = programs.home(PortBases.free(3));
    }

    @AfterAll
    void remove() throws IOException {
        LocalCluster.remove(home.directory());
    }

    @Test
    void a_valid_file_is_accepted() throws IOException {
        ProgramRun run = check(home.yaml(), "--machine");
        assertThat(run.exitCode()).as(run.output()).isZero();
    }

    @Test
    void root_runs_the_machine_check_as_the_agents_user() throws IOException {
        home.write(home.yaml());
        ProgramRun run = programs.runAsCaller(
                home,
                DEADLINE,
                "quorate-agent",
                "check",
                "--machine",
                "--config",
                home.file().toString());
        assertThat(run.exitCode()).as(run.output()).isZero();
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "cluster: local | cluster: [local | quorate-agent.yaml",
                "cluster: local | clutser: local  | clutser",
                "cluster: local | cluster: Local! | Local!",
                "node: n1       | node: n9        | n9",
                "peers:         | 'lease: {duration: 2s}\npeers:' | lease.duration",
                "peers:         | 'lease: {margin: 100ms}\npeers:' | lease.margin",
                "peers:         | 'durability: always\npeers:' | durability"
            })
    void an_invalid_file_is_rejected_with_the_name_of_the_invalid_item(String right, String wrong, String name)
            throws IOException {
        String text = home.yaml().replace(right, wrong);
        home.write(text);
        assertRefused(run("quorate-agent", "run", "--config", home.file().toString()), CONFIGURATION, name);
    }

    @Test
    void a_file_that_is_not_there_is_named() throws IOException {
        Path missing = home.directory().resolve("nothing.yaml");
        assertRefused(run("quorate-agent", "run", "--config", missing.toString()), CONFIGURATION, missing.toString());
    }

    @Test
    void a_port_in_use_is_named() throws IOException {
        try (ServerSocket taken = new ServerSocket(home.apiPort(1), 1, InetAddress.getLoopbackAddress())) {
            home.write(home.yaml());
            assertRefused(
                    run("quorate-agent", "run", "--config", home.file().toString()),
                    PRECONDITION,
                    "listen.api",
                    "127.0.0.1:" + taken.getLocalPort());
        }
    }

    @Test
    void programs_that_are_missing_are_named_with_what_to_install() throws IOException {
        String text = home.yaml().replace("postgres:\n", "postgres:\n  binaries: " + home.directory() + "\n");
        assertRefused(check(text, "--machine"), PRECONDITION, "postgres.binaries", "initdb", "postgresql");
    }

    @Test
    void a_data_directory_of_another_user_is_reported_with_its_owner() throws IOException {
        String text = home.yaml().replace(home.data().toString(), "/usr/share");
        assertRefused(check(text, "--machine"), PRECONDITION, "postgres.data", "is owned by root");
    }

    @Test
    void unreachable_endpoints_are_named() {
        String endpoint = "127.0.0.1:" + home.apiPort(2);
        assertRefused(run("clusterctl", "--endpoints", endpoint, "status"), NO_QUORUM, endpoint);
        assertRefused(run("clusterctl", "--endpoints", endpoint, "switchover", "--yes"), NO_QUORUM, endpoint);
        assertRefused(run("clusterctl", "--endpoints", "nowhere:port", "status"), USAGE, "nowhere:port");
        assertRefused(run("clusterctl", "status"), USAGE, "--endpoints");
        assertRefused(run("clusterctl", "--endpoints", endpoint, "swichover"), USAGE, "swichover");
    }

    private static void assertRefused(ProgramRun run, int exitCode, String... texts) {
        assertThat(run.exitCode()).as(run.output()).isEqualTo(exitCode);
        assertThat(run.stderr()).contains(texts).doesNotContain("Exception", "\tat ");
        assertThat(run.stdout()).isEmpty();
    }

    private ProgramRun check(String text, String... options) throws IOException {
        home.write(text);
        List<String> arguments =
                new ArrayList<>(List.of("check", "--config", home.file().toString()));
        arguments.addAll(List.of(options));
        ProgramRun run = run("quorate-agent", arguments.toArray(String[]::new));
        // For a valid file, the command prints the effective configuration even if the machine check fails.
        return run.exitCode() == PRECONDITION ? new ProgramRun(PRECONDITION, "", run.stderr()) : run;
    }

    private ProgramRun run(String program, String... arguments) {
        return programs.run(home, DEADLINE, program, arguments);
    }
}
