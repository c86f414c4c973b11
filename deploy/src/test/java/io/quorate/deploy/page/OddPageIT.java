package io.quorate.deploy.page;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.agent.network.rpc.ListenException;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.needs.Requires;
import io.quorate.proto.v1.BackupFigures;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the page in a real browser with cases that a small cluster does not produce: markup in names, fifty nodes, a
 * full event log, and clocks that are wrong by a year.
 */
@Tag("slow")
@Tag("monitoring")
@Requires(tools = "chromium")
class OddPageIT {
    private static final String MARKUP = "<img src=x onerror=\"document.title='run'\"><b>&amp;</b></script>";
    private static final Duration YEAR = Duration.ofDays(365);
    private static final Instant NIGHT = Instant.parse("2026-03-01T03:00:00Z");

    @TempDir
    Path directory;

    @Test
    void markup_in_names_stays_text_and_a_command_is_copied() throws IOException, ListenException {
        try (FakeCluster cluster = new FakeCluster(MARKUP);
                Browser browser = Browser.start(directory)) {
            cluster.change(state -> state.change()
                    .pause(new PauseState(PauseState.Kind.PAUSED, 0, MARKUP))
                    .build());
            cluster.decide(List.of(new LoggedDecision(
                    NODE_A, ClusterStates.EPOCH, "O01", "refuses " + MARKUP, List.of(MARKUP), MARKUP, 0)));
            cluster.updateStatus(
                    NODE_A,
                    it -> it.setHttpUrl("javascript:document.title='run'//").setOperation("private " + MARKUP));
            browser.open(cluster.listen());
            browser.awaitText("#list", "refuses " + MARKUP + ", requested by " + MARKUP);
            browser.click("summary");

            assertThat(browser.text("header")).contains(MARKUP + " · seen from node-b");
            assertThat(browser.text("#problems")).contains("paused by " + MARKUP);
            // The page has no login, so it hides the text of an operation that it does not know.
            assertThat(browser.text("#nodes")).contains("running an operation").doesNotContain("private");
            assertThat(browser.texts("details li")).containsExactly(MARKUP);
            assertThat(browser.texts("img, a")).isEmpty();
            assertThat(browser.run("return document.title").asText()).endsWith(MARKUP);
            browser.click("#problems button");
            assertThat(browser.clipboard()).isEqualTo("clusterctl resume");
            browser.checkOnAllScreens("markup");
        }
    }

    @Test
    void all_events_of_fifty_nodes_can_be_read_and_one_stays_open_while_more_come()
            throws IOException, ListenException {
        try (FakeCluster cluster = new FakeCluster("fifty");
                Browser browser = Browser.start(directory)) {
            List<NodeId> nodes = IntStream.rangeClosed(4, 50)
                    .mapToObj(number -> new NodeId("database-in-the-far-west-no-" + number))
                    .toList();
            nodes.forEach(cluster::add);
            cluster.decide(IntStream.range(0, 600)
                    .mapToObj(number -> follows(nodes.get(number % nodes.size()), NIGHT.plusSeconds(number)))
                    .toList());
            browser.open(cluster.listen());
            browser.awaitText("#list", "follow the primary");
            assertThat(browser.texts("#nodes td:first-child")).hasSize(50);
            assertThat(browser.run(Loading.BYTES).asInt()).isLessThan(100_000);

            while (!browser.run("return document.getElementById('older').hidden")
                    .asBoolean()) {
                int before = browser.texts("summary").size();
                browser.click("#older");
                browser.await("more events", () -> browser.texts("summary").size() > before);
            }
            browser.click("details[data-number='598'] summary");
            cluster.decide(List.of(follows(NODE_C, NIGHT)));
            browser.awaitText("details:first-child", "node-c");

            assertThat(browser.run(
                            "return [...document.querySelectorAll('details')].map(each => +each.dataset.number)"))
                    .extracting(JsonNode::asInt)
                    .isEqualTo(IntStream.iterate(601, number -> number - 1)
                            .limit(500)
                            .boxed()
                            .toList());
            assertThat(browser.text("details[open]"))
                    .contains("Rule N50: a primary is recorded", "PostgreSQL is in recovery");
            browser.checkOnAllScreens("fifty-nodes");
        }
    }

    @Test
    void ages_do_not_depend_on_wrong_clocks() throws IOException, ListenException {
        // Start the browser first, because the oldest event must already exist when the agent starts.
        try (Browser browser = Browser.start(directory);
                FakeCluster cluster = new FakeCluster("orders")) {
            cluster.updateStatus(
                    NODE_A,
                    it -> it.setBackups(BackupFigures.newBuilder()
                            .setWanted(true)
                            .setProofAgeMs(Duration.ofHours(5).toMillis())));
            cluster.decide(List.of(follows(NODE_C, NIGHT)));
            cluster.advanceTime(Duration.ofSeconds(10));
            cluster.decide(List.of(
                    follows(NODE_A, Instant.now().plus(YEAR)),
                    follows(NODE_C, Instant.now().minus(YEAR))));
            cluster.advanceTime(Duration.ofMinutes(3).plusSeconds(5));
            browser.runFirst("const right = Date.now; Date.now = () => right() + "
                    + YEAR.multipliedBy(3).toMillis());
            browser.open(cluster.listen());
            browser.awaitText("#list", "follow the primary");

            assertThat(browser.texts("#list time"))
                    .containsExactly("3 min ago", "3 min ago", "2026-03-01 03:00:00 UTC by node-c's clock");
            assertThat(browser.text("#backups")).contains("Last verified backup 5 h ago");
            assertThat(browser.text("h1")).isEqualTo("node-a accepts writes");
            assertThat(browser.text("#left")).matches("[0-4]\\.\\d s left");
            browser.checkOnAllScreens("wrong-clocks");
        }
    }

    private static LoggedDecision follows(NodeId node, Instant time) {
        return new LoggedDecision(
                node,
                ClusterStates.EPOCH,
                "N50",
                "a primary is recorded, and this node's WAL is part of its timeline history: follow the primary",
                List.of("another node holds the lease", "PostgreSQL is in recovery"),
                "",
                time.toEpochMilli());
    }
}
