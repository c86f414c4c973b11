package io.quorate.client.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Statuses;
import io.quorate.client.status.ConnectionUri;
import io.quorate.proto.v1.ClusterStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests with the real JDBC driver the options that the manual recommends for a server that accepts connections but
 * never responds.
 */
class SilentHostTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @ParameterizedTest
    @ValueSource(strings = {"sslmode=require&sslResponseTimeout=100", "sslmode=disable&socketTimeout=1"})
    void the_driver_tries_the_next_host(String options) throws IOException {
        FutureTask<Connection> attempt;
        try (ServerSocket silent = listen();
                ServerSocket next = listen()) {
            ClusterStatus.Builder status = Statuses.healthy().clearMembers();
            for (ServerSocket server : new ServerSocket[] {silent, next}) {
                status.addMembers(Statuses.changeRecord(
                        Statuses.standby("n2"),
                        record -> record.setPostgresAddress("127.0.0.1:" + server.getLocalPort())));
            }
            String url = new ConnectionUri(Optional.of("app"), Optional.of("app"), false).jdbc(status.build());
            attempt = new FutureTask<>(() -> DriverManager.getConnection(url + "&" + options));
            new Thread(attempt, "application").start();

            try (Socket reached = next.accept()) {
                assertThat(reached.getInputStream().read()).isNotNegative();
            }
        }
        assertThat(attempt).failsWithin(TIMEOUT);
    }

    private static ServerSocket listen() throws IOException {
        ServerSocket server = new ServerSocket(0, 5, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
        server.setSoTimeout((int) TIMEOUT.toMillis());
        return server;
    }
}
