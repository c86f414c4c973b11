package io.quorate.agent.api.http.ui;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.core.observation.LeaseReport;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.LoggedDecision;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PageSamplerTest {
    private static final long HOUR = Duration.ofHours(1).toMillis();

    private long uptime;
    private PageModel model = PageModels.healthy();
    private final PageSampler sampler = new PageSampler(() -> model, () -> uptime);

    @Test
    void the_worst_value_of_each_ten_seconds_is_kept_and_unknown_values_are_marked() {
        pass(12_000);
        List<StatusBuilder> nodes = PageModels.nodes();
        nodes.get(0).position(2, 5_000).leaseReport(renewedIn(Duration.ofMillis(31)));
        nodes.get(1).position(2, 4_000);
        nodes.get(2).position(2, 4_900);
        model = PageModels.of(model.state(), nodes);
        pass(2_000);
        model = PageModels.healthy();
        pass(5_500);
        model = PageModels.of(ClusterStates.expired(), PageModels.nodes().subList(1, 3));
        pass(5_000);

        assertThat(series("lag_bytes")).containsExactly(0L, 1_000L, -1L);
        assertThat(series("renewal_ms")).containsExactly(-1L, 31L, -1L);
        assertThat(series("writes")).containsExactly(0L, 0L, 3L);
    }

    @Test
    void a_pause_of_the_agent_is_recorded_in_the_interval_in_which_it_ended() {
        pass(1_000);
        uptime += 25_500;
        sampler.onTick();

        assertThat(series("pause_ms")).containsExactly(0L, -1L, 25_000L);
    }

    @Test
    void values_older_than_an_hour_are_dropped() {
        sampler.hour.record(0, LastHour.Series.LAG_BYTES, 7);
        uptime = HOUR - 1;
        assertThat(series("lag_bytes")).hasSize(LastHour.STEPS).startsWith(7L);

        uptime = 1_000 * HOUR;
        assertThat(series("lag_bytes")).hasSize(LastHour.STEPS).containsOnly(-1L);
    }

    @Test
    void an_event_gets_a_time_only_if_this_agent_followed_the_log_when_it_came() {
        decide(1);
        pass(6_000);
        decide(1);
        long seen = uptime;
        PageModel connected = model;
        model = PageModels.of(model.state(), PageModels.nodes().subList(1, 2));
        pass(20_000);
        model = connected;
        pass(1_000);
        decide(1);

        assertThat(sampler.eventTimes.of(1)).as("from before its start").isEmpty();
        assertThat(sampler.eventTimes.of(2)).hasValue(seen);
        assertThat(sampler.eventTimes.of(3)).as("caught up with").isEmpty();
        assertThat(sampler.eventTimes.of(4)).as("not arrived yet").isEmpty();
    }

    @Test
    void a_full_log_is_read_in_parts_of_a_bounded_size() {
        pass(6_000);
        decide(700);
        List<Long> numbers = new ArrayList<>();
        for (long before = Long.MAX_VALUE; before > 201; before = numbers.getLast()) {
            ObjectNode part = EventsDocument.of(model.state().decisions(), sampler.eventTimes, before);
            part.findValues("number").forEach(number -> numbers.add(number.asLong()));
            assertThat(part.toString()).hasSizeLessThan(40_000).contains("at_uptime_ms");
        }

        assertThat(numbers)
                .hasSize(DecisionLog.CAPACITY)
                .doesNotHaveDuplicates()
                .startsWith(700L)
                .endsWith(201L);
        assertThat(sampler.eventTimes.of(200)).isEmpty();
    }

    private void decide(int count) {
        String text = "x".repeat(LoggedDecision.MAX_TEXT_LENGTH);
        LoggedDecision decision =
                new LoggedDecision(ClusterStates.NODE_A, ClusterStates.EPOCH, "N50", text, List.of(text, text), "", 0);
        DecisionLog log = model.state().decisions().with(Collections.nCopies(count, decision));
        model = PageModels.of(model.state().change().decisions(log).build(), PageModels.nodes());
        sampler.sample();
    }

    private void pass(long millis) {
        for (long end = uptime + millis; uptime < end; ) {
            uptime += 500;
            sampler.onTick();
        }
    }

    private List<Long> series(String name) {
        List<Long> values = new ArrayList<>();
        sampler.hour.document(uptime).path(name).forEach(value -> values.add(value.asLong()));
        return values;
    }

    private static LeaseReport renewedIn(Duration trip) {
        Duration second = Duration.ofSeconds(1);
        return new LeaseReport(
                second,
                second,
                second,
                Optional.empty(),
                0,
                second,
                Optional.of(trip),
                Optional.of(trip),
                0,
                Optional.empty(),
                Optional.empty());
    }
}
