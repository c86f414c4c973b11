package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.LocalClients;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListenersTest {
    private final List<String> problems = new ArrayList<>();

    private List<String> select(String own, int port, String... wanted) {
        // IPv6 depends on the machine.
        return new ListenAddresses(own, port, false, problems)
                .select(List.of(wanted)).stream()
                        .filter(address -> !address.contains(":"))
                        .map(address -> address.replace("*", "0.0.0.0"))
                        .toList();
    }

    @Test
    void further_addresses_never_take_the_place_of_the_nodes_own() throws IOException {
        int port;
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = other.getLocalPort();
            assertThat(select("127.0.0.1", port, "127.0.0.3")).containsExactly("127.0.0.1");
            assertThat(select("127.0.0.2", port, "*")).containsExactly("127.0.0.2");
            assertThat(problems).anyMatch(problem -> problem.contains("127.0.0.1: another process uses port"));
        }
        problems.clear();

        assertThat(select("127.0.0.2", port, "localhost", "127.0.0.2")).containsExactly("127.0.0.2", "127.0.0.1");
        assertThat(select("127.0.0.2", port, "*")).containsExactly("0.0.0.0");
        assertThat(select("0.0.0.0", port, "localhost")).containsExactly("0.0.0.0");
        assertThat(problems).isEmpty();
    }

    @Test
    void cluster_wide_parameters_replace_the_defaults_of_the_node() {
        LocalClients enabled = new LocalClients(true, false);

        assertThat(ListenerSettings.of(Map.of(), enabled).hasPublicSocket()).isTrue();
        assertThat(ListenerSettings.of(Map.of(), enabled).addresses()).isEqualTo("localhost");
        assertThat(ListenerSettings.of(Map.of("unix_socket_directories", ""), enabled)
                        .hasPublicSocket())
                .isFalse();
        assertThat(ListenerSettings.of(Map.of(), LocalClients.DISABLED).hasPublicSocket())
                .isFalse();
        assertThat(ListenerSettings.of(Map.of(), LocalClients.DISABLED).addresses())
                .isEmpty();
    }

    @Test
    void lists_are_split_as_in_postgresql() {
        assertThat(ListenerSettings.split(" /a b , \"/c,\"\"d\" ")).contains(List.of("/a b", "/c,\"d"));
        assertThat(List.of("/a,", ",/a", "/a,,/b", "\"/a", "\"/a\"b"))
                .allMatch(list -> ListenerSettings.split(list).isEmpty());
        Random random = new Random(42);
        for (int i = 0; i < 2000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(9), 0, 5).forEach(at -> text.append("a/\", ".charAt(at)));
            ListenerSettings.split(text.toString())
                    .ifPresent(elements -> assertThat(ListenerSettings.split(ListenerSettings.join(elements)))
                            .contains(elements));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            local all postgres peer;local all all md5;local replication all peer | true  | false
            local all all md5                                                    | true  | true
            local all all md5                                                    | false | false
            local all app,"postgres" peer map=admins                             | false | true
            local shop postgres peer;local all +staff trust                      | true  | true
            local all all peer;local replication postgres md5                    | false | true
            local all app md5;host all postgres all md5                          | true  | false
            """)
    void the_users_rules_decide_about_the_superuser_only_if_they_differ_from_peer_authentication(
            String rules, boolean areAdopted, boolean isOverridden) {
        List<HbaLines.Line> lines = Stream.of(rules.split(";", -1))
                .map(rule -> new HbaLines.Line(Path.of("pg_hba.conf"), 1, rule))
                .toList();

        assertThat(new LocalRules(lines).overrideSuperuser("postgres", areAdopted))
                .isEqualTo(isOverridden);
    }

    @Test
    void peer_authentication_keeps_admitting_the_namesake_of_a_superuser_that_is_not_called_postgres() {
        LocalRules rules = new LocalRules(List.of(new HbaLines.Line(Path.of("pg_hba.conf"), 1, "local all all peer")));

        assertThat(rules.overrideSuperuser("dba", true)).isTrue();
        assertThat(rules.overrideSuperuser("dba", false)).isFalse();
    }
}
