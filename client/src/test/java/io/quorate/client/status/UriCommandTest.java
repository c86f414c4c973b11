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
                        + "/?targetServerType=primary&loadBalanceHosts=true&connectTimeout=5&tcpKeepAlive=true\n");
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

    @Test
    void a_driver_gets_only_the_options_that_it_understands() {
        n1.service().status(with(Statuses.partial().build()));
        String timeouts =
                "&connect_timeout=2&keepalives_idle=2&keepalives_interval=1&keepalives_count=3&tcp_user_timeout=5000\n";

        assertThat(uri("--driver", "psycopg").out())
                .isEqualTo("postgresql://" + HOSTS + "/?target_session_attrs=read-write" + timeouts);
        assertThat(uri("--driver", "SQLAlchemy", "--user", "a@b", "--database", "c&d")
                        .out())
                .isEqualTo(
                        "postgresql+psycopg://a%40b@/?dbname=c%26d&host=10.0.0.1,10.0.0.2,10.0.0.3&port=5432,5432,5432&target_session_attrs=read-write"
                                + timeouts);
        assertThat(uri("--driver", "asyncpg").out()).endsWith("/?target_session_attrs=read-write\n");
        assertThat(uri("--driver", "npgsql", "--user", "a;\"b").out())
                .startsWith("Host=" + HOSTS + ";Username=\"a;\"\"b\";Target Session Attributes=primary;");
        assertThat(uri("--driver", "npgsql").err())
                .contains("BuildMultiHost().WithTargetSession(TargetSessionAttributes.Primary)");
    }

    @Test
    void a_driver_that_cannot_detect_a_lost_host_is_sent_to_pgbouncer() {
        n1.service().status(with(Statuses.partial().build()));

        ClusterctlRunner.Result node = uri("--driver", "node-postgres");

        assertThat(node.out()).isEmpty();
        assertThat(node.err()).contains("clusterctl pgbouncer setup");
        assertThat(node.status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(uri("--driver", "pgx").err()).contains("warning", "clusterctl pgbouncer setup");
        assertThat(uri("--driver", "libpq").err()).isEmpty();
    }

    @Test
    void an_unknown_or_contradictory_driver_is_a_usage_error() {
        assertThat(uri("--driver", "odbc").err())
                .contains("invalid value \"odbc\" for --driver: expected one of libpq,");
        assertThat(uri("--driver", "pgx", "--jdbc").status()).isEqualTo(ExitCode.USAGE.number());
    }
}
