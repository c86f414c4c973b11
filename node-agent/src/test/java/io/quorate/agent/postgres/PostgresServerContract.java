package io.quorate.agent.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.observation.ReceiverState;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests the behavior that the agent's control loop relies on in every {@link PostgresServer} implementation. A subclass
 * defines how three servers are created.
 */
public abstract class PostgresServerContract extends ServerContract {
    @Test
    void a_new_server_comes_up_in_recovery_behind_the_fence_and_closed() {
        assertThat(look(a()).dataDirectory()).isEqualTo(DataDirectory.EMPTY);
        failed(a().startFenced(LIMIT));
        done(a().initialise(LIMIT));
        assertThat(look(a()).process()).isEqualTo(ServerProcess.DOWN);

        WalPosition position = done(a().startFenced(LIMIT));

        ServerObservation seen = look(a());
        assertThat(seen.process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(seen.position()).contains(position);
        assertThat(seen.receiver()).isEqualTo(ReceiverState.CUT);
        assertThat(seen.isLocalReplayFinished()).isTrue();
        assertThat(seen.fenceStands()).isTrue();
        assertThat(seen.admitsClients()).isFalse();
        done(a().startFenced(LIMIT));
        assertThat(look(a()).postmaster()).as("the running server is not restarted").isEqualTo(seen.postmaster());
        failed(a().initialise(LIMIT));
    }

    @Test
    void a_promotion_takes_the_timeline_that_it_was_told_and_lets_nobody_in() {
        servers.initialise(0);
        WalPosition start = done(a().startFenced(LIMIT));

        Promoted promoted = done(a().promote(new Timeline(4), new Epoch(4), SyncSet.NOBODY, () -> true, LIMIT));

        assertThat(promoted).isEqualTo(new Promoted(new Timeline(4), start.timeline(), start.lsn()));
        ServerObservation seen = look(a());
        assertThat(seen.process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(seen.position().map(WalPosition::timeline)).contains(new Timeline(4));
        assertThat(seen.fenceStands()).isTrue();
        assertThat(seen.admitsClients()).isFalse();
        failed(a().promote(new Timeline(5), new Epoch(5), SyncSet.NOBODY, () -> true, LIMIT));
        failed(a().cutReceiver(EPOCH, LIMIT));
        done(a().prepareForClients(LIMIT));
        done(a().admitClients(LIMIT));
        assertThat(look(a()).admitsClients()).isTrue();
    }

    @Test
    void a_promotion_without_a_safe_lease_leaves_everything_as_it_was() {
        servers.initialise(0);
        WalPosition start = done(a().startFenced(LIMIT));
        Optional<Long> postmaster = look(a()).postmaster();

        failed(a().promote(new Timeline(4), new Epoch(4), SyncSet.NOBODY, () -> false, LIMIT));

        ServerObservation seen = look(a());
        assertThat(seen.process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(seen.postmaster()).isEqualTo(postmaster);
        assertThat(seen.position()).contains(start);
        assertThat(seen.fenceStands()).isTrue();
    }

    @Test
    void an_end_leaves_nothing_running_however_often_and_the_next_start_is_fenced_again() {
        makePrimary();

        assertThat(a().endAtOnce(LIMIT)).isTrue();
        assertThat(a().endAtOnce(LIMIT)).isTrue();

        ServerObservation ended = look(a());
        assertThat(ended.process()).isEqualTo(ServerProcess.DOWN);
        assertThat(ended.postmaster()).isEmpty();
        assertThat(ended.receiver()).isEqualTo(ReceiverState.CUT);
        assertThat(ended.fenceStands()).isTrue();
        assertThat(ended.systemIdentifier()).isPresent();
        assertThat(ended.position()).as("the end of the WAL is unknown after a kill").isEmpty();
        failed(a().stopFast(LIMIT));
        failed(a().promote(new Timeline(7), new Epoch(7), SyncSet.NOBODY, () -> true, LIMIT));
        failed(a().cutReceiver(EPOCH, LIMIT));
        failed(a().admitClients(LIMIT));
        done(a().startFenced(LIMIT));
        assertThat(look(a()).process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(look(a()).systemIdentifier()).isEqualTo(ended.systemIdentifier());
    }

    @Test
    void a_fast_stop_tells_where_the_wal_ends_and_a_standby_holds_more_than_that() {
        makePrimary();
        makeStandby(1);
        servers.write(0);

        WalPosition end = done(a().stopFast(LIMIT));

        assertThat(look(a()).process()).isEqualTo(ServerProcess.DOWN);
        assertThat(look(a()).position()).contains(end);
        assertThat(done(a().stopFast(LIMIT))).as("again").isEqualTo(end);
        servers.await(
                () -> b().observe()
                        .position()
                        .filter(at -> at.lsn().isAfter(end.lsn()))
                        .isPresent(),
                () -> "b holds the shutdown record behind " + end + ": " + b().observe());
        WalPosition cut = done(b().cutReceiver(EPOCH, LIMIT));
        assertThat(cut.timeline()).isEqualTo(end.timeline());
        promoteStandby();
        done(a().startFenced(LIMIT));
        done(a().follow(servers.upstream(1), LIMIT));
        servers.await(() -> isOnTimeline(5), () -> "a follows without a rewind: " + a().observe());
        Optional<Incarnation> incarnation = look(a()).incarnation();

        done(a().rewindTo(servers.upstream(1), LIMIT));

        assertThat(look(a()).incarnation()).as("the rewind had no WAL to discard").isEqualTo(incarnation);
    }

    @Test
    void a_receiver_that_was_cut_brings_nothing_any_more() {
        makePrimary();
        makeStandby(1);
        servers.write(0);

        WalPosition cut = done(b().cutReceiver(EPOCH, LIMIT));

        servers.write(0);
        ServerObservation seen = look(b());
        assertThat(seen.receiver()).isEqualTo(ReceiverState.CUT);
        assertThat(seen.position()).contains(cut);
        assertThat(done(b().cutReceiver(EPOCH, LIMIT))).isEqualTo(cut);
        servers.losePower(1);
        assertThat(look(b()).position()).as("the server was not a primary").isEmpty();
        assertThat(done(b().startFenced(LIMIT))).as("the reported WAL survives a power loss").isEqualTo(cut);
        assertThat(done(b().stopFast(LIMIT))).isEqualTo(cut);
        assertThat(look(b()).position()).as("the server was not a primary").isEmpty();
        done(b().startFenced(LIMIT));
        done(b().follow(servers.upstream(0), LIMIT));
        awaitStreaming(1);
    }

    @Test
    void a_standby_gets_nothing_that_its_primary_has_not_flushed() {
        makePrimary();
        makeStandby(1);

        servers.writeWithoutFlush(0);

        WalPosition theirs = look(b()).position().orElseThrow();
        WalPosition flushed = look(a()).position().orElseThrow();
        assertThat(theirs.lsn()).isLessThanOrEqualTo(flushed.lsn());
    }

    @Test
    void a_promise_that_cannot_be_read_is_replaced_by_the_epoch_that_the_server_is_pointed_at_and_by_a_cut_only() {
        makePrimary();
        makeStandby(1);
        servers.garblePromise(1);

        failed(b().follow(upstreamIn(new Epoch(2)), LIMIT));
        failed(b().follow(upstreamIn(new Epoch(4)), LIMIT));
        done(b().follow(upstreamIn(EPOCH), LIMIT));
        failed(b().follow(upstreamIn(new Epoch(2)), LIMIT));
        awaitStreaming(1);

        done(b().cutReceiver(EPOCH, LIMIT));
        servers.garblePromise(1);
        failed(b().follow(upstreamIn(EPOCH), LIMIT));
        done(b().cutReceiver(EPOCH, LIMIT));
        done(b().follow(upstreamIn(EPOCH), LIMIT));
    }

    @Test
    void a_former_primary_with_wal_of_its_own_is_made_fit_by_a_rewind() {
        makePrimary();
        makeStandby(1);
        done(b().cutReceiver(EPOCH, LIMIT));
        servers.write(0);
        assertThat(a().endAtOnce(LIMIT)).isTrue();
        Optional<Incarnation> incarnation = look(a()).incarnation();
        promoteStandby();

        done(a().rewindTo(servers.upstream(1), LIMIT));

        assertThat(look(a()).incarnation()).isPresent().isNotEqualTo(incarnation);
        assertThat(look(a()).process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(look(a()).fenceStands()).isTrue();
        done(a().follow(servers.upstream(1), LIMIT));
        servers.await(() -> isOnTimeline(5), () -> "a streams from b: " + a().observe());
    }

    private boolean isOnTimeline(long timeline) {
        ServerObservation seen = look(a());
        return seen.receiver().isStreaming()
                && seen.position()
                        .filter(at -> at.timeline().equals(new Timeline(timeline)))
                        .isPresent();
    }

    private void promoteStandby() {
        done(b().promote(new Timeline(5), new Epoch(5), SyncSet.NOBODY, () -> true, LIMIT));
        done(b().keepSlots(Set.of(servers.upstream(0).node()), LIMIT));
        done(b().checkpoint(LIMIT));
    }
}
