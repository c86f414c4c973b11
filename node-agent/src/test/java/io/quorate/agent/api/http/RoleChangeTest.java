package io.quorate.agent.api.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.quorate.agent.network.rpc.ListenException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how clients without HTTP learn of a role change: HAProxy's long-polling agent-check, and scripts. */
class RoleChangeTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private volatile NodeSnapshot snapshot = NodeSnapshotBuilder.standby().build();
    private final HeldChecks checks = new HeldChecks(new HttpRouter(() -> snapshot));
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final List<String> responses = new ArrayList<>();

    @Test
    void a_check_that_waits_is_answered_once_as_soon_as_its_answer_changes() {
        checks.handle("/primary?wait=3s", channel, responses::add);
        checks.changed();
        assertThat(responses).isEmpty();

        snapshot = NodeSnapshotBuilder.primary().build();
        checks.changed();
        assertThat(responses).containsExactly("up ready");

        pass(3);
        assertThat(responses).hasSize(1);
    }

    /** A lease can expire without any notification. */
    @Test
    void a_check_gets_the_current_response_when_its_wait_expires() {
        checks.handle("/primary?wait=1s", channel, responses::add);
        snapshot = NodeSnapshotBuilder.primary().build();

        pass(1);

        assertThat(responses).containsExactly("up ready");
    }

    @Test
    void a_check_right_after_a_change_does_not_wait() {
        // Warm up, because the first response in a JVM may take longer than a change counts as recent.
        checks.handle("/primary", channel, word -> {});
        checks.changed();
        checks.handle("/primary?wait=3s", channel, responses::add);

        assertThat(responses).containsExactly("down");
    }

    @Test
    void the_server_is_woken_from_another_thread() throws ListenException, IOException {
        CompletableFuture<Boolean> asked = new CompletableFuture<>();
        HttpRouter answers = new HttpRouter(() -> {
            NodeSnapshot now = snapshot;
            asked.complete(true);
            return now;
        });
        // Without a notification from the node, this connection would be closed before the response.
        Connections connections = new Connections(answers, 1, Duration.ofMillis(2900));
        try (HttpServer server = HttpServer.start(ANY_PORT, "listen.http", connections)) {
            CompletableFuture<Void> changed = asked.thenRunAsync(() -> {
                snapshot = NodeSnapshotBuilder.primary().build();
                server.changed();
            });

            assertThat(ask(server, "/primary?wait=3s\n")).isEqualTo("up ready\n");
            assertThat(changed).succeedsWithin(Duration.ofSeconds(20));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0s", "4s", "1", "500ms"})
    void a_wrong_wait_is_refused(String wait) {
        checks.handle("/primary?wait=" + wait, channel, responses::add);

        assertThat(responses)
                .containsExactly("fail #invalid value '" + wait + "' for parameter wait: expected 1s to 3s");
    }

    @Test
    void the_role_port_sends_the_role_whatever_the_client_sends() throws ListenException, IOException {
        try (HttpServer server = HttpServer.startForRole(ANY_PORT, "listen.role", () -> snapshot)) {
            assertThat(ask(server, "")).isEqualTo("STANDBY\n");
            snapshot = NodeSnapshotBuilder.primary().build();
            assertThat(ask(server, "GET / HTTP/1.0\r\n\r\n")).isEqualTo("MASTER\n");
            snapshot = NodeSnapshotBuilder.primary().leaseHasPassed().build();
            assertThat(ask(server, "\n")).isEqualTo("OFFLINE\n");
            snapshot = NodeSnapshotBuilder.witness().build();
            assertThat(ask(server, "")).isEqualTo("OFFLINE\n");
        }
    }

    private void pass(int seconds) {
        channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
        channel.runScheduledPendingTasks();
    }

    private static String ask(HttpServer server, String text) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream().write(text.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}
