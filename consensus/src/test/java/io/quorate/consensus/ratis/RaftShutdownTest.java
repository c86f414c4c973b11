package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests closing a Raft server whose {@code close} blocks until the test releases it. */
@Timeout(20)
class RaftShutdownTest {
    private final CountDownLatch isQuiet = new CountDownLatch(1);
    /** Counts one more poll than would be needed to return. */
    private final CountDownLatch polls = new CountDownLatch(2);

    private final CountDownLatch pollsAfterwards = new CountDownLatch(2);
    private final AtomicBoolean areFilesClosed = new AtomicBoolean();

    @Test
    void closing_does_not_wait_for_idle_threads_once_files_and_port_are_free() throws IOException {
        InetSocketAddress address;
        try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            address = (InetSocketAddress) port.getLocalSocketAddress();
        }
        areFilesClosed.set(true);
        RaftShutdown.closeUntil(server(), address, areFilesClosed::get);
        assertThat(isQuiet.getCount())
                .as("it returned while Ratis still closes")
                .isEqualTo(1);
        isQuiet.countDown();
    }

    @Test
    void files_and_port_are_waited_for() throws Exception {
        CompletableFuture<Void> end;
        try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            InetSocketAddress address = (InetSocketAddress) port.getLocalSocketAddress();
            end = CompletableFuture.runAsync(() -> RaftShutdown.closeUntil(server(), address, this::poll));
            await(polls);
            assertThat(end).as("its files are open").isNotDone();
            areFilesClosed.set(true);
            await(pollsAfterwards);
            assertThat(end).as("its port is taken").isNotDone();
        }
        end.get(10, TimeUnit.SECONDS);
        isQuiet.countDown();
    }

    private boolean poll() {
        boolean isClosed = areFilesClosed.get();
        (isClosed ? pollsAfterwards : polls).countDown();
        return isClosed;
    }

    private static void await(CountDownLatch latch) throws InterruptedException {
        assertThat(latch.await(10, TimeUnit.SECONDS)).isTrue();
    }

    private RaftServer server() {
        InvocationHandler close = (proxy, method, arguments) -> {
            isQuiet.await();
            return null;
        };
        return (RaftServer)
                Proxy.newProxyInstance(RaftServer.class.getClassLoader(), new Class<?>[] {RaftServer.class}, close);
    }
}
