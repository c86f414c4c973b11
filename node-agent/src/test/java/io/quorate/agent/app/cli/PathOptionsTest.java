package io.quorate.agent.app.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.config.NodeFile;
import io.quorate.common.host.Instance;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class PathOptionsTest {
    private static final Path FILE = Path.of("/etc/quorate/quorate-agent.yaml");

    @TempDir
    Path run;

    @Test
    void lease_directory_is_in_the_runtime_directory_if_that_exists() {
        assertThat(text(MemberKind.DATA, run)).contains("\nlease_directory: " + run.resolve("lease") + "\n");
    }

    @Test
    void lease_directory_defaults_to_the_state_directory_otherwise() {
        assertThat(text(MemberKind.DATA, run.resolve("missing"))).doesNotContain("lease_directory");
    }

    @Test
    void a_witness_has_no_lease() {
        assertThat(text(MemberKind.WITNESS, run)).doesNotContain("lease_directory");
    }

    @Test
    void nodes_with_custom_directories_have_separate_lease_directories_in_the_runtime_directory() {
        assertThat(Stream.of("/var/lib/quorate/", "/srv/a/node", "/srv/b/node")
                        .flatMap(base ->
                                text(MemberKind.DATA, run, "--directory", base).lines())
                        .filter(line -> line.startsWith("lease_directory: " + run.resolve("lease"))))
                .hasSize(3)
                .doesNotHaveDuplicates()
                .startsWith("lease_directory: " + run.resolve("lease"));
    }

    @Test
    void local_clients_are_enabled_unless_the_node_is_one_of_several_on_this_machine() {
        PathOptions custom = CommandLine.populateCommand(new PathOptions(), "--directory", "/srv/a");
        Map<String, String> enabled = Map.of("postgres.local_clients", "true");

        assertThat(new PathOptions().localClients(witnessAt("127.0.0.1"))).isEqualTo(enabled);
        assertThat(custom.localClients(witnessAt("db1"))).isEqualTo(enabled);
        assertThat(custom.localClients(witnessAt("127.0.0.1"))).isEmpty();
    }

    private static Member witnessAt(String host) {
        return new Member(
                new NodeId("n1"),
                MemberKind.WITNESS,
                host + ":7400",
                host + ":7401",
                "",
                Member.DEFAULT_PRIORITY,
                Member.FIRST_INCARNATION);
    }

    @Test
    void the_file_gives_the_path_of_the_example_file() {
        assertThat(text(MemberKind.DATA, run)).containsPattern("# /.*/conf/quorate-agent.example.yaml\n");
    }

    private static String text(MemberKind kind, Path run, String... options) {
        boolean isData = kind == MemberKind.DATA;
        Member self = new Member(
                new NodeId("n1"),
                kind,
                "127.0.0.1:7400",
                "127.0.0.1:7401",
                isData ? "127.0.0.1:5432" : "",
                Member.DEFAULT_PRIORITY,
                Member.FIRST_INCARNATION);
        NodeFile.Locations paths =
                CommandLine.populateCommand(new PathOptions(), options).at(FILE, self, run);
        return new NodeFile("demo", self.id(), List.of(self), Map.of(), paths).text();
    }

    @Test
    void an_ipv6_listen_address_may_have_brackets() {
        for (String host : List.of("::", "[::]")) {
            assertThat(text(MemberKind.DATA, run, "--listen", host)).contains("listen: \"[::]:5432\"");
        }
        CommandLine command = new CommandLine(new WithPaths());
        assertThatThrownBy(() -> command.parseArgs("--listen", "db1:7400"))
                .hasMessageContaining("invalid value \"db1:7400\" for --listen");
    }

    @Test
    void an_ipv6_only_host_gets_the_ipv6_wildcard() throws IOException {
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        InetAddress v4 = InetAddress.getByAddress(new byte[] {10, 0, 0, 1});
        InetAddress v6 = InetAddress.getAllByName("2001:db8::1")[0];
        assertThat(PathOptions.wildcardFor(List.of(loopback, v6))).isEqualTo("::");
        assertThat(PathOptions.wildcardFor(List.of(loopback, v4, v6))).isEqualTo("0.0.0.0");
        assertThat(PathOptions.wildcardFor(List.of(loopback))).isEqualTo("0.0.0.0");
    }

    static final class WithPaths {
        @CommandLine.Mixin
        PathOptions paths = new PathOptions();
    }

    @Test
    void an_instance_has_its_own_directories() {
        NodeFile.Locations sales =
                new PathOptions().at(new Instance("sales").configFile(), witnessAt("127.0.0.1"), run);

        assertThat(sales.state()).hasToString("/var/lib/quorate/instances/sales/state");
        assertThat(sales.data()).hasToString("/var/lib/quorate/instances/sales/data");
        assertThat(sales.secrets()).hasToString("/etc/quorate/instances/sales/secrets");
        assertThat(sales.lease()).isPresent().isNotEqualTo(Optional.of(run.resolve("lease")));
    }
}
