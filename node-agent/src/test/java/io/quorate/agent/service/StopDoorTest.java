package io.quorate.agent.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.observation.StopLimit;
import io.quorate.agent.service.StopCall.Outcome;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests requests from a local process to stop the node, over a real socket. */
class StopDoorTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @TempDir
    Path state;

    private final BlockingQueue<StopOrder> orders = new ArrayBlockingQueue<>(10);
    private final List<String> news = new CopyOnWriteArrayList<>();
    private StopDoor door;

    @BeforeEach
    void open() throws IOException {
        door = StopDoor.open(state, orders::add);
    }

    @AfterEach
    void close() throws IOException {
        door.close();
    }

    @Test
    void who_asks_hears_what_happens_and_how_it_ends() throws Exception {
        CompletableFuture<Outcome> answer = ask(news);
        StopOrder order = nextOrder();
        assertThat(order.limit()).isEqualTo(StopLimit.withoutProgress(LIMIT));

        order.tell("handed over");
        order.failed("a process\nis left");

        assertThat(answer.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);
        assertThat(news).containsExactly("handed over", "a process is left");
    }

    @Test
    void who_asks_later_waits_for_the_same_end_and_hears_all_of_it() throws Exception {
        CompletableFuture<Outcome> first = ask(new CopyOnWriteArrayList<>());
        StopOrder order = nextOrder();
        order.tell("handed over");

        CompletableFuture<Outcome> second = ask(news);
        order.failed("too late");

        assertThat(first.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);
        assertThat(second.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);
        assertThat(news).containsExactly("handed over", "too late");
        assertThat(orders).as("further stop requests").isEmpty();
    }

    @Test
    void who_goes_away_and_who_speaks_nonsense_keep_nobody_else_waiting() throws Exception {
        try (TimedLines nonsense = connect()) {
            nonsense.write("now!");
            assertThat(nonsense.next(LIMIT)).isEmpty();
        }
        connect().close();
        CompletableFuture<Outcome> answer = ask(news);
        try (TimedLines impatient = connect()) {
            impatient.write("5");
        }

        StopOrder order = nextOrder();
        order.tell("one");
        order.failed("two");

        assertThat(answer.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);
        assertThat(news).containsExactly("one", "two");
    }

    @Test
    void the_request_of_an_older_caller_is_a_fixed_limit_and_an_older_agent_can_read_ours() throws Exception {
        try (TimedLines caller = connect()) {
            caller.write("60");
            assertThat(nextOrder().limit()).isEqualTo(StopLimit.fixed(Duration.ofSeconds(60)));
        }
        assertThat(StopDoor.request(StopLimit.withoutProgress(Duration.ofSeconds(60))))
                .matches("[0-9]{1,6}");
    }

    @Test
    void the_end_names_the_process_that_is_about_to_end() throws Exception {
        try (TimedLines caller = connect()) {
            caller.write("5");
            nextOrder().done();
            assertThat(caller.next(LIMIT))
                    .contains("done " + ProcessHandle.current().pid());
        }
    }

    @Test
    void without_an_agent_that_is_told_also_where_a_killed_one_has_left_its_socket() throws Exception {
        door.close();
        assertThat(new StopCall(state).ask(StopLimit.withoutProgress(LIMIT), news::add))
                .isEqualTo(Outcome.NO_AGENT);

        Files.createFile(StopDoor.in(state));
        assertThat(new StopCall(state).ask(StopLimit.withoutProgress(LIMIT), news::add))
                .isEqualTo(Outcome.NO_AGENT);
        door = StopDoor.open(state, orders::add);
        CompletableFuture<Outcome> answer = ask(news);
        nextOrder().failed("heard");
        assertThat(answer.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);
    }

    @Test
    void an_agent_that_ends_on_the_way_is_told_from_none() throws Exception {
        door.close();
        try (ServerSocketChannel agent = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            agent.bind(UnixDomainSocketAddress.of(StopDoor.in(state)));
            CompletableFuture<Outcome> answer = ask(news);
            try (TimedLines caller = new TimedLines(agent.accept())) {
                assertThat(caller.next(LIMIT)).contains("030");
                caller.write("- handing over");
            }

            assertThat(answer.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.BROKEN_OFF);
        }
        assertThat(news).containsExactly("handing over");
    }

    private StopOrder nextOrder() throws InterruptedException {
        StopOrder order = orders.poll(LIMIT.toSeconds(), TimeUnit.SECONDS);
        assertThat(order).as("a stop request").isNotNull();
        return order;
    }

    private TimedLines connect() throws IOException {
        return new TimedLines(SocketChannel.open(UnixDomainSocketAddress.of(StopDoor.in(state))));
    }

    private CompletableFuture<Outcome> ask(List<String> heard) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return new StopCall(state).ask(StopLimit.withoutProgress(LIMIT), heard::add);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
    }
}
