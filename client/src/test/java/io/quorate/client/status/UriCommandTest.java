package io.quorate.client.status;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.Typed;
import io.quorate.client.invocation.ExitCode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UriCommandTest {
    private static final String HOSTS = "10.0.0.1:5432,10.0.0.2:5432,10.0.0.3:5432";

    private final FakeAgent n1 = new FakeAgent();

    @AfterEach
    void close() {
        n1.close();
    }

    private Typed.Result uri(String... options) {
        String[] words = new String[options.length + 1];
        words[0] = "uri";
        System.arraycopy(options, 0, words, 1, options.length);
        return new Typed().endpoints(n1.endpoint()).run(words);
    }

    @Test
    void a_line_names_every_data_node_also_when_no_majority_answers() {
        n1.service().status(with(Statuses.partial().build()));

        Typed.Result result = uri("--database", "shop", "--user", "app");

        assertThat(result.out())
                .isEqualTo("postgresql://app@" + HOSTS + "/shop?target_session_attrs=read-write&connect_timeout=5\n");
        assertThat(result.err()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
        assertThat(uri("--jdbc").out())
                .isEqualTo("jdbc:postgresql://" + HOSTS
                        + "/?targetServerType=primary&connectTimeout=5&tcpKeepAlive=true\n");
        assertThat(uri("--read-only", "-o", "json").out())
                .contains("\"uri\": \"postgresql://" + HOSTS
                        + "/?target_session_attrs=prefer-standby&connect_timeout=5\"");
    }

    @Test
    void without_known_nodes_stdout_stays_empty() {
        n1.service().status(with(Statuses.partial().clearMembers().build()));

        Typed.Result result = uri();

        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains("knows the nodes of cluster demo");
        assertThat(result.status()).isEqualTo(ExitCode.NO_QUORUM.number());
    }
}
