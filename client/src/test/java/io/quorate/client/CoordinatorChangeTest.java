package io.quorate.client;

import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.FakeClusterService.Answer;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CoordinatorChangeTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final ClusterHistory PARTIAL = history(StatusSource.STATUS_SOURCE_PARTIAL);
    private static final ClusterHistory CONFIRMED = history(StatusSource.STATUS_SOURCE_QUORUM);

    private final FakeAgent n1 = new FakeAgent();
    private final FakeAgent n2 = new FakeAgent();
    private final DeadAgent n3 = new DeadAgent();
    private final ClusterClient client = new ClusterClient(List.of(n1.endpoint(), n2.endpoint()));
    private final AtomicInteger requests = new AtomicInteger();

    @AfterEach
    void closeAll() throws Exception {
        client.close();
        n1.close();
        n2.close();
        n3.close();
    }

    @Test
    void the_status_is_confirmed_by_an_agent_that_becomes_the_coordinator_after_its_first_response() {
        ClusterStatus confirmed =
                partial("n2").setSource(StatusSource.STATUS_SOURCE_QUORUM).build();
        n1.service().status(with(partial("n1").build()));
        n2.service().status(firstAndLater(partial("n2").build(), confirmed));

        assertThat(client.status(LONG)).isEqualTo(new Outcome.Done<>(confirmed));
    }

    @Test
    void a_query_is_repeated_if_the_coordinator_gives_up_its_role_after_the_survey() {
        n1.service().status(with(Statuses.healthy().build())).history(firstAndLater(PARTIAL, CONFIRMED));

        assertThat(client.history(LONG)).isEqualTo(new Outcome.Done<>(CONFIRMED));
    }

    @Test
    void a_majority_that_never_gets_a_coordinator_gives_its_partial_results_before_the_timeout() {
        ClusterStatus status = partial("n2").build();
        n1.service().status(with(partial("n1").build())).history(with(PARTIAL));
        n2.service().status(firstAndLater(status, status)).history(with(PARTIAL));

        long start = System.nanoTime();
        assertThat(sourceOfStatus()).isEqualTo(StatusSource.STATUS_SOURCE_PARTIAL);
        assertThat(requests).hasValueGreaterThan(1);
        assertThat(client.history(LONG)).isEqualTo(new Outcome.Done<>(PARTIAL));

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(LONG.dividedBy(2));
    }

    @Test
    void a_minority_of_the_voters_is_asked_only_once() {
        ClusterStatus.Builder status = partial("n1");
        status.getMembersBuilder(1).getMemberBuilder().setNonVoting(true);
        n1.service().status(with(status.build())).history(with(PARTIAL));
        ClusterStatus ofNonVoter = status.setAnsweredBy("n2").build();
        n2.service().status(firstAndLater(ofNonVoter, ofNonVoter)).history(with(PARTIAL));

        assertThat(sourceOfStatus()).isEqualTo(StatusSource.STATUS_SOURCE_PARTIAL);
        assertThat(client.history(LONG)).isEqualTo(new Outcome.Done<>(PARTIAL));

        assertThat(requests).hasValue(2);
    }

    private StatusSource sourceOfStatus() {
        return ((Outcome.Done<ClusterStatus>) client.status(LONG)).value().getSource();
    }

    private ClusterStatus.Builder partial(String node) {
        ClusterStatus.Builder status = Statuses.partial().setAnsweredBy(node);
        List<Endpoint> endpoints = List.of(n1.endpoint(), n2.endpoint(), n3.endpoint());
        for (int index = 0; index < endpoints.size(); index++) {
            status.getMembersBuilder(index)
                    .getMemberBuilder()
                    .setApiAddress(endpoints.get(index).toString());
        }
        return status;
    }

    /** Returns an answer that also counts its requests. */
    private <P> Answer<P> firstAndLater(P first, P later) {
        return observer -> with(requests.getAndIncrement() == 0 ? first : later).accept(observer);
    }

    private static ClusterHistory history(StatusSource source) {
        return ClusterHistory.newBuilder().setSource(source).build();
    }
}
