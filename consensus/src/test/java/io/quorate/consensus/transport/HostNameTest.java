package io.quorate.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class HostNameTest {
    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    private final HostName host = new HostName("db1", this::lookUp);

    /** Blocks like a silent name server until the test supplies an address, or an empty text for a failure. */
    private InetAddress[] lookUp(String name) throws UnknownHostException {
        try {
            String answer = answers.take();
            if (answer.isEmpty()) {
                throw new UnknownHostException(name);
            }
            return InetAddress.getAllByName(answer);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void a_failed_lookup_returns_the_last_addresses_if_there_are_any() {
        answers.addAll(List.of("", "127.0.0.2", ""));

        assertThat(host.resolve()).isEmpty();
        assertThat(host.resolve()).extracting(InetAddress::getHostAddress).containsExactly("127.0.0.2");
        assertThat(host.resolve()).extracting(InetAddress::getHostAddress).containsExactly("127.0.0.2");
    }

    @Test
    void an_ip_address_is_looked_up_only_once_and_so_is_never_late() {
        HostName address = new HostName("127.0.0.2", this::lookUp);
        answers.add("127.0.0.2");
        assertThat(address.resolve()).hasSize(1);

        assertThat(address.refresh()).isDone();
    }

    @Test
    @Timeout(60)
    void a_silent_name_server_delays_only_the_first_caller_and_its_late_answer_is_used() throws InterruptedException {
        host.remember(List.of(InetAddress.getLoopbackAddress()));
        CountDownLatch answered = new CountDownLatch(1);
        Runnable unsubscribe = host.subscribe(answered::countDown);

        assertThat(host.resolve()).containsExactly(InetAddress.getLoopbackAddress());
        assertThat(host.refresh()).isDone();

        answers.add("127.0.0.3");
        answered.await();
        unsubscribe.run();
        assertThat(host.knownAsText()).containsExactly("127.0.0.3");
    }
}
