package io.quorate.agent.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.events.AuditLines;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.service.StopClient.Outcome;
import io.quorate.common.host.UserClaim;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests requests from a local process to stop the node, over a real socket. */
class StopListenerTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @TempDir
    Path state;

    private final BlockingQueue<NodeStopRequest> requests = new ArrayBlockingQueue<>(10);
    private final List<String> messages = new CopyOnWriteArrayList<>();
    private StopListener listener;

    @BeforeEach
    void open() throws IOException {
        listener = StopListener.open(state, requests::add, AgentReload.NOT_READY);
    }

    @AfterEach
    void close() throws IOException {
        listener.close();
    }

    @Test
    void the_caller_receives_the_progress_and_the_outcome() throws Exception {
        CompletableFuture<Outcome> answer = ask(messages);
        NodeStopRequest request = nextRequest();
        assertThat(request.limit()).isEqualTo(StopLimit.withoutProgress(LIMIT));

        request.report("handed over");
        request.failed("a process\nis left");

        assertThat(answer.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);
        assertThat(messages).containsExactly("handed over", "a process is left");
    }

    @Test
    void a_stop_a_reload_and_a_local_change_are_in_the_audit_trail() throws Exception {
        try (AuditLines audit = new AuditLines()) {
            new StopClient(state).audit("access", "name=alice");
            assertThatThrownBy(() -> AgentReload.request(state)).hasMessageContaining("has not joined");
            CompletableFuture<Outcome> answer = ask(messages);
            nextRequest().failed("too late");
            assertThat(answer.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);

            String user = System.getProperty("user.name");
            String caller = "|" + user + "|socket, user " + user + "|" + UserClaim.of(user, System.getenv()) + "|";
            assertThat(audit.lines)
                    .map(line -> line.replaceFirst(" has not joined.*", ""))
                    .containsExactly(
                            "quorate-agent access" + caller + "name=alice|succeeded|",
                            "quorate-agent reload" + caller + "|failed|the agent",
                            "quorate-agent stop" + caller + "timeout=30s|started|",
                            "quorate-agent stop" + caller + "timeout=30s|failed|too late");
        }
    }

    @Test
    void a_later_caller_joins_the_same_stop_and_receives_all_messages() throws Exception {
        CompletableFuture<Outcome> first = ask(new CopyOnWriteArrayList<>());
        NodeStopRequest request = nextRequest();
        request.report("handed over");

        CompletableFuture<Outcome> second = ask(messages);
        request.failed("too late");

        assertThat(first.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);
        assertThat(second.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);
        assertThat(messages).containsExactly("handed over", "too late");
        assertThat(requests).as("further stop requests").isEmpty();
    }

    @Test
    void callers_that_disconnect_or_send_invalid_input_do_not_block_others() throws Exception {
        try (TimedLines nonsense = connect()) {
            nonsense.write("now!");
            assertThat(nonsense.next(LIMIT)).isEmpty();
        }
        connect().close();
        CompletableFuture<Outcome> answer = ask(messages);
        try (TimedLines impatient = connect()) {
            impatient.write("5");
        }

        NodeStopRequest request = nextRequest();
        request.report("one");
        request.failed("two");

        assertThat(answer.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);
        assertThat(messages).containsExactly("one", "two");
    }

    @Test
    void the_request_of_an_older_caller_is_a_fixed_limit_and_an_older_agent_can_read_ours() throws Exception {
        try (TimedLines caller = connect()) {
            caller.write("60");
            assertThat(nextRequest().limit()).isEqualTo(StopLimit.fixed(Duration.ofSeconds(60)));
        }
        assertThat(StopListener.request(StopLimit.withoutProgress(Duration.ofSeconds(60))))
                .matches("[0-9]{1,6}");
    }

    @Test
    void the_final_message_names_the_process_that_is_about_to_exit() throws Exception {
        try (TimedLines caller = connect()) {
            caller.write("5");
            nextRequest().done();
            assertThat(caller.next(LIMIT))
                    .contains("done " + ProcessHandle.current().pid());
        }
    }

    @Test
    void a_missing_agent_is_reported_even_if_a_killed_agent_left_its_socket() throws Exception {
        listener.close();
        assertThat(new StopClient(state).requestStop(StopLimit.withoutProgress(LIMIT), messages::add))
                .isEqualTo(Outcome.NO_AGENT);

        Files.createFile(StopListener.socketPath(state));
        assertThat(new StopClient(state).requestStop(StopLimit.withoutProgress(LIMIT), messages::add))
                .isEqualTo(Outcome.NO_AGENT);
        listener = StopListener.open(state, requests::add, AgentReload.NOT_READY);
        CompletableFuture<Outcome> answer = ask(messages);
        nextRequest().failed("heard");
        assertThat(answer.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.FAILED);
    }

    @Test
    void an_agent_that_exits_during_the_stop_is_distinguished_from_no_agent() throws Exception {
        listener.close();
        try (ServerSocketChannel agent = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            agent.bind(UnixDomainSocketAddress.of(StopListener.socketPath(state)));
            CompletableFuture<Outcome> answer = ask(messages);
            try (TimedLines caller = new TimedLines(agent.accept())) {
                assertThat(caller.next(LIMIT)).contains("030");
                caller.write("- handing over");
            }

            assertThat(answer.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(Outcome.BROKEN_OFF);
        }
        assertThat(messages).containsExactly("handing over");
    }

    private NodeStopRequest nextRequest() throws InterruptedException {
        NodeStopRequest request = requests.poll(LIMIT.toSeconds(), TimeUnit.SECONDS);
        assertThat(request).as("a stop request").isNotNull();
        return request;
    }

    private TimedLines connect() throws IOException {
        return new TimedLines(SocketChannel.open(UnixDomainSocketAddress.of(StopListener.socketPath(state))));
    }

    private CompletableFuture<Outcome> ask(List<String> received) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return new StopClient(state).requestStop(StopLimit.withoutProgress(LIMIT), received::add);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
    }

    @Test
    void a_reload_returns_its_messages_or_its_failure_and_stops_nothing() throws IOException {
        assertThatThrownBy(() -> AgentReload.request(state)).hasMessageContaining("has not joined");
        listener.close();
        assertThatThrownBy(() -> AgentReload.request(state)).hasMessageContaining("no agent is running");

        listener = StopListener.open(state, requests::add, () -> List.of("applied: a", "two\nlines"));

        assertThat(AgentReload.request(state)).containsExactly("applied: a", "two lines");
        assertThat(requests).isEmpty();
    }

    @Test
    void a_wait_for_slots_ends_when_the_copies_are_usable_and_stops_nothing() {
        AtomicInteger checks = new AtomicInteger();
        listener.checkSlotsWith(() -> new SlotWait.Risk(
                Optional.of("no copy").filter(reason -> checks.incrementAndGet() < 3),
                List.of("slot other is not protected")));

        assertThat(SlotWait.request(state, LIMIT, true, messages::add)).isEmpty();

        assertThat(messages).containsExactly("waiting, because no copy", "warning: slot other is not protected");
        assertThat(requests).isEmpty();
    }

    @Test
    void the_losses_of_a_stop_are_reported_without_stopping_the_node() throws IOException {
        listener.checkSlotsWith(new SlotWait.Check() {
            @Override
            public SlotWait.Risk run() {
                return SlotWait.Risk.NONE;
            }

            @Override
            public List<String> refusals(boolean acceptsUnloggedLoss) {
                return acceptsUnloggedLoss ? List.of() : List.of("cache has rows", "so has queue");
            }
        });

        assertThat(SlotWait.requestLosses(state, false)).contains("cache has rows; so has queue");
        assertThat(SlotWait.requestLosses(state, true)).isEmpty();
        assertThat(requests).isEmpty();
        listener.close();
        assertThat(SlotWait.requestLosses(state, false)).as("without an agent").isEmpty();
    }

    @Test
    void a_wait_for_slots_returns_the_obstacle_that_remains() throws IOException {
        listener.checkSlotsWith(() -> new SlotWait.Risk(Optional.of("no copy"), List.of()));
        assertThat(SlotWait.request(state, Duration.ZERO, true, messages::add)).contains("no copy");

        listener.close();
        assertThat(SlotWait.request(state, Duration.ZERO, true, messages::add))
                .as("without an agent")
                .isEmpty();
        assertThat(messages).singleElement().asString().startsWith("warning: the replication slots were not checked");
    }

    @Test
    void slots_that_cannot_be_checked_are_an_obstacle() {
        listener.checkSlotsWith(() -> {
            throw new IOException("could not list the replication slots");
        });

        assertThat(SlotWait.request(state, Duration.ZERO, true, messages::add))
                .contains("could not list the replication slots");
    }

    @Test
    void a_silent_agent_is_an_obstacle_only_on_a_node_with_slots() {
        CompletableFuture<SlotWait.Risk> answer = new CompletableFuture<>();
        listener.checkSlotsWith(answer::join);
        Duration margin = Duration.ofMillis(50);
        try {
            assertThat(SlotWait.request(state, Duration.ZERO, margin, true, messages::add))
                    .isPresent();
            assertThat(SlotWait.request(state, Duration.ZERO, margin, false, messages::add))
                    .isEmpty();
        } finally {
            answer.complete(SlotWait.Risk.NONE);
        }
    }
}
