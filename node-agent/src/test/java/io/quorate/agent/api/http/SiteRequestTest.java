package io.quorate.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.network.rpc.ListenException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a browser can keep its connection alive without getting a larger share of the server than other clients.
 */
class SiteRequestTest {
    private static final int MAX_CONNECTIONS = 2;
    private static final String BROWSER_REQUEST = "GET /ui HTTP/1.1\r\nHost: a\r\nConnection: keep-alive\r\n\r\n";
    private static final String BODY = "the sheet.";

    private HttpServer server;

    @BeforeEach
    void start() throws ListenException {
        Site site = (path, parameters) ->
                Optional.of(CompletableFuture.completedFuture(new Site.Response(200, Map.of(), BODY)));
        HttpRouter answers = new HttpRouter(NodeSnapshotBuilder.primary()::build, site);
        server = HttpServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "listen.http",
                new Connections(answers, MAX_CONNECTIONS, Duration.ofMinutes(1)));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void a_browser_asks_again_on_its_connection_until_it_asks_for_something_else() throws IOException {
        try (Socket browser = connect()) {
            for (int question = 0; question < 3; question++) {
                assertThat(requestPage(browser)).startsWith("HTTP/1.1 200 ").contains("connection: keep-alive");
            }

            assertThat(requestUntilClosed(browser, BROWSER_REQUEST.replace("/ui", "/primary")))
                    .contains("connection: close", "\"state\":\"running\"");
        }
    }

    @Test
    void a_client_without_keep_alive_gets_one_response() throws IOException {
        try (Socket script = connect()) {
            assertThat(requestUntilClosed(script, "GET /ui HTTP/1.1\r\nHost: a\r\n\r\n"))
                    .contains("connection: close")
                    .endsWith(BODY);
        }
    }

    @Test
    void of_many_requests_at_once_the_first_is_answered() throws IOException {
        try (Socket greedy = connect()) {
            assertThat(requestUntilClosed(greedy, BROWSER_REQUEST.repeat(20))).containsOnlyOnce(BODY);
        }
    }

    @Test
    void at_the_limit_the_longest_idle_connection_is_closed() throws IOException {
        try (Socket busy = connect();
                Socket idle = connect()) {
            requestPage(idle);
            requestPage(busy);

            try (Socket check = connect()) {
                assertThat(requestUntilClosed(check, "HEAD / HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200 ");
            }

            assertThat(idle.getInputStream().read()).isEqualTo(-1);
            assertThat(requestPage(busy)).startsWith("HTTP/1.1 200 ");
        }
    }

    @Test
    void at_the_limit_a_browser_is_closed_before_an_older_health_check() throws IOException {
        try (Socket slowCheck = connect();
                Socket browser = connect()) {
            requestPage(browser);

            try (Socket check = connect()) {
                assertThat(requestUntilClosed(check, "/primary\n")).isEqualTo("up ready\n");
            }

            assertThat(requestUntilClosed(slowCheck, "/primary\n")).isEqualTo("up ready\n");
            assertThat(browser.getInputStream().read()).isEqualTo(-1);
        }
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
        socket.setSoTimeout(20_000);
        return socket;
    }

    private static String requestPage(Socket socket) throws IOException {
        socket.getOutputStream().write(BROWSER_REQUEST.getBytes(StandardCharsets.UTF_8));
        InputStream answer = socket.getInputStream();
        StringBuilder text = new StringBuilder();
        while (!text.toString().endsWith(BODY)) {
            int next = answer.read();
            assertThat(next).as("the connection has ended after: %s", text).isNotNegative();
            text.append((char) next);
        }
        return text.toString();
    }

    private static String requestUntilClosed(Socket socket, String request) throws IOException {
        socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
}
