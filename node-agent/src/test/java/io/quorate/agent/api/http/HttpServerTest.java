package io.quorate.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.network.rpc.ListenException;
import io.quorate.consensus.ports.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the server over real sockets, with requests from load balancers and with invalid input. */
class HttpServerTest {
    private static final int MAX_CONNECTIONS = 5;
    private static final int TIMEOUT_MS = 20_000;

    private final HttpRouter router = new HttpRouter(NodeSnapshotBuilder.primary()::build);
    private HttpServer server;

    @BeforeEach
    void start() throws ListenException {
        server = HttpServer.start(
                address(0), "listen.http", new Connections(router, MAX_CONNECTIONS, Duration.ofMinutes(1)));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /** The first request is HAProxy's default (see "option httpchk" in its manual). */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "OPTIONS / HTTP/1.0\r\n\r\n",
                "HEAD /primary HTTP/1.0\r\n\r\n",
                "GET /primary HTTP/1.1\r\nHost: node-a\r\n\r\n"
            })
    void a_health_check_is_answered_and_the_connection_ends(String request) throws IOException {
        String answer = ask(request);

        assertThat(answer).startsWith("HTTP/1.1 200 OK\r\n").containsIgnoringCase("connection: close");
        String text = answer.substring(answer.indexOf("\r\n\r\n") + 4);
        assertThat(text.startsWith("{\"state\":\"running\"")).isEqualTo(request.startsWith("GET"));
        assertThat(text.isEmpty()).isEqualTo(!request.startsWith("GET"));
    }

    /** HAProxy may send the line in one packet or in several. */
    @Test
    void an_agent_check_is_answered_by_one_line_on_the_same_port() throws IOException {
        assertThat(ask("/primary\n")).isEqualTo("up ready\n");
        assertThat(ask("/replica?lag=16MB\r\nGET / HTTP/1.1\r\n\r\n")).isEqualTo("down\n");
        assertThat(ask("/config\n")).startsWith("fail #unknown path '/config': expected one of / /primary ");
        assertThat(ask("/" + "x".repeat(10_000))).isEqualTo("fail #the request line is longer than 4096 bytes\n");

        try (Socket slow = send("/prim")) {
            assertThat(ask("/primary\n")).isEqualTo("up ready\n");
            slow.getOutputStream().write("ary\n".getBytes(StandardCharsets.UTF_8));
            assertThat(new String(slow.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .isEqualTo("up ready\n");
        }
    }

    @Test
    void a_client_that_posts_a_large_body_receives_the_refusal() throws IOException {
        String text = "x".repeat(1 << 20);

        assertThat(ask("POST /switchover HTTP/1.1\r\nHost: a\r\nContent-Length: " + text.length() + "\r\n\r\n" + text))
                .startsWith("HTTP/1.1 405 ")
                .containsIgnoringCase("allow: GET, HEAD, OPTIONS")
                .contains("clusterctl");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\u0016\u0003\u0001\u0002\r\n\r\n", "\r\n\r\n\r\nHELLO\r\n\r\n", "GET /"})
    void garbage_is_refused_without_affecting_other_clients(String garbage) throws IOException {
        String tooMuch = garbage + "x".repeat(10_000) + "\r\n\r\n";

        assertThat(ask(tooMuch)).startsWith("HTTP/1.1 400 ");
        assertThat(ask("HEAD / HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200 ");
    }

    @Test
    void of_many_requests_at_once_the_first_is_answered() throws IOException {
        String answer = ask("GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n".repeat(1000));

        assertThat(answer).containsOnlyOnce("HTTP/1.1 200 OK");
    }

    /** Each slow client starts a request and never completes it. */
    @Test
    void slow_clients_block_no_request_and_the_oldest_is_closed() throws IOException {
        List<Socket> slow = new ArrayList<>();
        try {
            for (int i = 0; i < MAX_CONNECTIONS; i++) {
                slow.add(send("GET / HT"));
            }
            assertThat(ask("HEAD / HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200 ");
            assertThat(hasEnded(slow.get(0))).isTrue();
        } finally {
            for (Socket socket : slow) {
                socket.close();
            }
        }
    }

    @Test
    void a_connection_that_is_too_slow_is_closed() throws IOException, ListenException {
        Connections impatient = new Connections(router, MAX_CONNECTIONS, Duration.ofMillis(50));
        try (HttpServer quick = HttpServer.start(address(0), "listen.http", impatient);
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), quick.port())) {
            socket.setSoTimeout(TIMEOUT_MS);

            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void an_internal_error_does_not_pass_a_check() throws IOException, ListenException {
        HttpRouter broken = new HttpRouter(() -> {
            throw new IllegalStateException("a bug");
        });
        server.close();
        server = HttpServer.start(address(0), "listen.http", broken);

        assertThat(ask("OPTIONS / HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 500 ");
        assertThat(ask("/primary\n")).startsWith("#");
    }

    @Test
    void a_port_in_use_is_named_with_its_setting() {
        assertThatThrownBy(() -> HttpServer.start(address(server.port()), "listen.http", router))
                .isInstanceOf(ListenException.class)
                .hasMessageContaining(":" + server.port() + " (setting listen.http)")
                .hasMessageContaining("in use");
    }

    @Test
    void a_closed_server_closes_its_connections_and_frees_its_port() throws ListenException, IOException {
        int port = FreePorts.next();
        HttpServer first = HttpServer.start(address(port), "listen.http", router);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(TIMEOUT_MS);
            first.close();
            first.close();
            assertThat(isEnded(socket)).isTrue();
        }

        try (HttpServer second = HttpServer.start(address(port), "listen.http", router)) {
            assertThat(second.port()).isEqualTo(port);
        }
    }

    /** Returns true if the connection was closed or reset. A closing server does not wait for its clients. */
    private static boolean isEnded(Socket socket) throws IOException {
        try {
            return socket.getInputStream().read() == -1;
        } catch (SocketTimeoutException open) {
            return false;
        } catch (SocketException reset) {
            return true;
        }
    }

    /** Sends the request and returns everything that arrives until the server closes the connection. */
    private String ask(String request) throws IOException {
        try (Socket socket = send(request)) {
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /** Returns true if the connection was closed or reset. Unread input on the server causes a reset. */
    private static boolean hasEnded(Socket socket) throws IOException {
        try {
            return socket.getInputStream().read() == -1;
        } catch (SocketException reset) {
            return true;
        }
    }

    private Socket send(String text) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
        socket.setSoTimeout(TIMEOUT_MS);
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    private static InetSocketAddress address(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }
}
