package io.quorate.client.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Endpoint;
import io.quorate.proto.v1.PrimaryNews;
import io.quorate.proto.v1.WritableNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which pool operations follow from the agents' reports, and in which order. */
class SteeringTest {
    private static final Duration LONGEST = Duration.ofSeconds(30);

    private final List<String> done = new ArrayList<>();
    private final List<String> said = new ArrayList<>();
    private final NotedPool pool = new NotedPool();
    private long now;
    private final LatestPrimary latest = new LatestPrimary(() -> now);
    private long sequence;
    private final Steering steering = new Steering(pool, LONGEST, () -> now, said::add);

    @BeforeEach
    void begin() throws IOException, InterruptedException {
        hear(primary("n1", 1));
        assertThat(done).containsExactly("point n1", "take over");
        done.clear();
        said.clear();
    }

    @Test
    void a_switchover_is_answered_when_the_pool_is_drained_and_clients_go_on_at_the_new_primary()
            throws IOException, InterruptedException {
        pool.isDrained = false;
        hear(primary("n1", 1).setPauseForSwitchover(4));
        assertThat(steering.answer().getAnswersSwitchover()).isZero();
        pool.isDrained = true;
        step();
        assertThat(steering.answer().getAnswersSwitchover()).isEqualTo(4);
        assertThat(steering.answer().getTrouble()).isEmpty();

        hear(primary("n2", 2));

        assertThat(done).containsExactly("pause", "point n2", "resume", "end former");
    }

    @Test
    void neither_hearsay_nor_what_was_overtaken_nor_an_earlier_epoch_ends_a_pause()
            throws IOException, InterruptedException {
        PrimaryNews overtaken = news(primary("n1", 1));
        hear(primary("n1", 1).setPauseForSwitchover(4));

        latest.hear(overtaken);
        latest.hear(PrimaryNews.getDefaultInstance());
        hear(primary("n1", 1).setFirstHand(false));
        hear(primary("n3", 0));

        assertThat(done).containsExactly("pause");
    }

    @Test
    void a_cluster_that_was_founded_anew_is_followed_when_nobody_speaks_of_the_old_epoch_any_more()
            throws IOException, InterruptedException {
        hear(primary("n1", 7));
        hear(primary("n2", 1));
        now += Duration.ofSeconds(16).toNanos();
        hear(primary("n2", 1).setFirstHand(false));
        assertThat(done).isEmpty();

        hear(primary("n2", 1));

        assertThat(done).containsExactly("point n2", "end former");
    }

    @Test
    void hearsay_of_a_later_epoch_is_followed() throws IOException, InterruptedException {
        hear(primary("n2", 2).setFirstHand(false));

        assertThat(done).containsExactly("point n2", "end former");
    }

    @Test
    void a_switchover_that_is_called_off_ends_the_pause_and_no_connection() throws IOException, InterruptedException {
        hear(primary("n1", 1).setPauseForSwitchover(4));
        hear(primary("n1", 1));

        assertThat(done).containsExactly("pause", "resume");
    }

    @Test
    void a_pause_ends_in_time_without_any_news_and_is_not_begun_again() throws IOException, InterruptedException {
        hear(primary("n1", 1).setPauseForSwitchover(4));
        now += LONGEST.toNanos();
        step();
        step();
        assertThat(done).containsExactly("pause", "resume");

        hear(primary("n1", 1).setPauseForSwitchover(5));

        assertThat(done).containsExactly("pause", "resume", "pause");
    }

    @Test
    void no_switchover_waits_for_a_pool_that_does_not_answer() throws IOException, InterruptedException {
        pool.isDown = true;
        hear(primary("n1", 1).setPauseForSwitchover(4));

        assertThat(steering.answer().getAnswersSwitchover()).isEqualTo(4);
        assertThat(steering.answer().getTrouble()).isEqualTo("down");
    }

    @Test
    void what_fails_is_told_once_and_tried_until_the_pool_goes_on() throws IOException, InterruptedException {
        hear(primary("n1", 1).setPauseForSwitchover(4));
        pool.isDown = true;
        hear(primary("n2", 2));
        step();
        pool.isDown = false;
        step();

        assertThat(said).containsOnlyOnce("down");
        assertThat(done).containsExactly("pause", "point n2", "resume", "end former");
    }

    private static WritableNode.Builder primary(String node, long epoch) {
        return WritableNode.newBuilder()
                .setNode(node)
                .setEpoch(epoch)
                .setPostgresAddress(node + ":5432")
                .setFirstHand(true);
    }

    private PrimaryNews news(WritableNode.Builder primary) {
        sequence++;
        return PrimaryNews.newBuilder()
                .setPrimary(primary)
                .setSequence(sequence)
                .build();
    }

    private void hear(WritableNode.Builder primary) throws IOException, InterruptedException {
        latest.hear(news(primary));
        step();
    }

    private void step() throws IOException, InterruptedException {
        steering.step(latest.get());
    }

    /** Records the calls to the pool. The real pool is tested by PgBouncerIT in the deploy module. */
    private final class NotedPool implements Pool {
        boolean isDrained = true;
        boolean isDown;
        private String host = "";

        @Override
        public void takeOver() throws IOException {
            note("take over");
        }

        @Override
        public boolean pointAt(Endpoint primary) throws IOException {
            if (host.equals(primary.host())) {
                return false;
            }
            note("point " + primary.host());
            host = primary.host();
            return true;
        }

        @Override
        public void endFormerConnections(Endpoint primary) throws IOException {
            note("end former");
        }

        @Override
        public void pause(Duration limit) throws IOException {
            note("pause");
        }

        @Override
        public boolean isDrained(Duration patience) {
            return isDrained;
        }

        @Override
        public void resume() throws IOException {
            note("resume");
        }

        private void note(String what) throws IOException {
            if (isDown) {
                throw new IOException("down");
            }
            done.add(what);
        }
    }
}
