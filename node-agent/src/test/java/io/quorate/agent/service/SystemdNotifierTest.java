package io.quorate.agent.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.newsclub.net.unix.AFUNIXDatagramChannel;
import org.newsclub.net.unix.AFUNIXSocketAddress;

/** Tests the notifications to systemd over a real socket. */
class SystemdNotifierTest {
    @TempDir
    Path folder;

    @Test
    void the_service_manager_receives_each_change_once() throws IOException {
        Path path = folder.resolve("notify");
        try (AFUNIXDatagramChannel manager = listen(AFUNIXSocketAddress.of(path));
                SystemdNotifier notices = noticesTo(path.toString())) {
            notices.starting(Duration.ofMinutes(1));
            notices.status("standby, streams from n2");
            notices.ready();
            notices.status("standby, streams from n2");
            notices.status("primary, epoch 7");
            notices.stopping(Duration.ofSeconds(5));

            assertThat(received(manager))
                    .containsExactly(
                            "EXTEND_TIMEOUT_USEC=60000000\nSTATUS=starting",
                            "STATUS=standby, streams from n2",
                            "READY=1",
                            "STATUS=primary, epoch 7",
                            "STOPPING=1\nEXTEND_TIMEOUT_USEC=5000000");
        }
    }

    @Test
    void an_abstract_name_is_understood() throws IOException {
        String name = "quorate-test-" + ProcessHandle.current().pid();
        try (AFUNIXDatagramChannel manager = listen(AFUNIXSocketAddress.inAbstractNamespace(name));
                SystemdNotifier notices = noticesTo("@" + name)) {
            notices.ready();
            assertThat(received(manager)).containsExactly("READY=1");
        }
    }

    @Test
    void a_notification_dropped_by_a_full_socket_is_sent_with_the_next_one() throws IOException {
        Path path = folder.resolve("notify");
        try (AFUNIXDatagramChannel manager = listen(AFUNIXSocketAddress.of(path));
                SystemdNotifier notices = noticesTo(path.toString())) {
            for (int i = 0; i < 1000; i++) {
                notices.status("epoch " + i);
            }
            notices.ready();
            assertThat(received(manager)).hasSizeLessThan(1000).doesNotContain("READY=1");

            notices.status("epoch 1000");

            assertThat(received(manager)).containsExactly("STATUS=epoch 1000\nREADY=1");
        }
    }

    @Test
    void readiness_is_resent_to_a_service_manager_that_was_unavailable() throws IOException {
        Path path = folder.resolve("notify");
        try (SystemdNotifier notices = noticesTo(path.toString())) {
            notices.ready();
            try (AFUNIXDatagramChannel manager = listen(AFUNIXSocketAddress.of(path))) {
                await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
                    notices.status("standby");
                    assertThat(received(manager)).containsExactly("READY=1\nSTATUS=standby");
                });
            }
        }
    }

    @Test
    void a_missing_listener_is_harmless() throws IOException {
        for (String socket :
                List.of("", "vsock:2:1234", folder.resolve("nowhere").toString(), "@no-listener")) {
            try (SystemdNotifier notices = noticesTo(socket)) {
                notices.ready();
                notices.status("primary, epoch 7");
            }
        }
        assertThat(folder).isEmptyDirectory();
    }

    private static SystemdNotifier noticesTo(String socket) {
        return SystemdNotifier.of(Map.of("NOTIFY_SOCKET", socket));
    }

    private static AFUNIXDatagramChannel listen(SocketAddress address) throws IOException {
        AFUNIXDatagramChannel channel = AFUNIXDatagramChannel.open();
        channel.configureBlocking(false);
        channel.bind(address);
        return channel;
    }

    /**
     * Returns the pending datagrams. No wait is needed, because a datagram is available as soon as it has been sent.
     */
    private static List<String> received(AFUNIXDatagramChannel manager) throws IOException {
        List<String> received = new ArrayList<>();
        ByteBuffer buffer = ByteBuffer.allocate(1000);
        // The sender is unnamed, so the returned address does not show whether a datagram was received.
        for (manager.receive(buffer); buffer.position() > 0; manager.receive(buffer)) {
            received.add(StandardCharsets.UTF_8.decode(buffer.flip()).toString());
            buffer.clear();
        }
        return received;
    }
}
