package io.quorate.client.cli;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.VersionReply;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that commands parsed without picocli give the same result as with picocli, and that all other commands are
 * passed to picocli.
 */
class FastPathParserTest {
    private final FakeAgent n1 = new FakeAgent();

    @BeforeEach
    void answer() {
        n1.service().status(with(Statuses.degraded().build()));
        n1.service().history(with(ClusterHistory.getDefaultInstance()));
        n1.service().version(with(VersionReply.getDefaultInstance()));
    }

    @AfterEach
    void close() {
        n1.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status",
                "-o json status",
                "status -o yaml --timeout=2500ms",
                "--timeout 2m --output table status",
                "lease --output=json",
                "history",
                "version -o json"
            })
    void a_simple_query_gives_the_same_result_as_with_picocli(String typed) {
        String[] words = (typed + " --endpoints " + n1.endpoint()).split(" ");

        assertThat(new ClusterctlRunner().isPlain(words)).isTrue();
        assertThat(new ClusterctlRunner().run(words)).isEqualTo(new ClusterctlRunner().runWithPicocli(words));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "status --watch",
                "status --help",
                "--version",
                "status status",
                "status now",
                "status -ojson",
                "status -o=json",
                "status -o xml",
                "status -o json -o json",
                "status -o json --output json",
                "status -o",
                "status --timeout=soon",
                "status --timeout -o json",
                "status --endpoints status",
                "status @file",
                "status --",
                "switchover",
                "check",
                "member list"
            })
    void whatever_else_is_typed_is_left_to_picocli(String typed) {
        assertThat(new ClusterctlRunner().isPlain(typed.isEmpty() ? new String[0] : typed.split(" ")))
                .isFalse();
    }
}
