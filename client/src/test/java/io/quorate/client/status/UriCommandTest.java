package io.quorate.client.status;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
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

    private ClusterctlRunner.Result uri(String... options) {
        String[] arguments = new String[options.length + 1];
        arguments[0] = "uri";
        System.arraycopy(options, 0, arguments, 1, options.length);
        return new ClusterctlRunner().endpoints(n1.endpoint()).run(arguments);
    }

    @Test
    void the_uri_lists_every_data_node_even_without_quorum() {
        n1.service().status(with(Statuses.partial().build()));

        ClusterctlRunner.Result result = uri("--database", "shop", "--user", "app");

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

        ClusterctlRunner.Result result = uri();

        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains("knows the nodes of cluster demo");
        assertThat(result.status()).isEqualTo(ExitCode.NO_QUORUM.number());
    }
}
