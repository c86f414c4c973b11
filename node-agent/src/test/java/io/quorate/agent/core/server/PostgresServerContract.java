package io.quorate.agent.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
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
    void a_new_server_starts_fenced_in_recovery_and_rejects_clients() {
        assertThat(observe(a()).dataDirectory()).isEqualTo(DataDirectory.EMPTY);
        failed(a().startFenced(LIMIT));
        done(a().initialise(LIMIT));
        assertThat(observe(a()).process()).isEqualTo(ServerProcess.DOWN);

        WalPosition position = done(a().startFenced(LIMIT));

        ServerObservation seen = observe(a());
        assertThat(seen.process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(seen.position()).contains(position);
        assertThat(seen.receiver()).isEqualTo(ReceiverState.STOPPED);
        servers.await(() -> observe(a()).isLocalReplayFinished(), () -> "a waits for WAL: " + a().observe());
        assertThat(seen.isFenceRaised()).isTrue();
        assertThat(seen.admitsClients()).isFalse();
        done(a().startFenced(LIMIT));
        assertThat(observe(a()).postmaster())
                .as("the running server is not restarted")
                .isEqualTo(seen.postmaster());
        failed(a().initialise(LIMIT));
    }

    @Test
    void a_promotion_uses_the_given_timeline_and_does_not_admit_clients() {
        servers.initialise(0);
        WalPosition start = done(a().startFenced(LIMIT));

        Promoted promoted = done(a().promote(new Timeline(4), new Epoch(4), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));

        assertThat(promoted).isEqualTo(new Promoted(new Timeline(4), start.timeline(), start.lsn()));
        ServerObservation seen = observe(a());
        assertThat(seen.process()).isEqualTo(ServerProcess.PRIMARY);
        assertThat(seen.position().map(WalPosition::timeline)).contains(new Timeline(4));
        assertThat(seen.isFenceRaised()).isTrue();
        assertThat(seen.admitsClients()).isFalse();
        failed(a().promote(new Timeline(5), new Epoch(5), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));
        failed(a().stopReceiver(EPOCH, LIMIT));
        done(a().prepareForClients(LIMIT));
        done(a().admitClients(LIMIT));
        assertThat(observe(a()).admitsClients()).isTrue();
    }

    @Test
    void a_promotion_without_a_safe_lease_leaves_everything_as_it_was() {
        servers.initialise(0);
        WalPosition start = done(a().startFenced(LIMIT));
        Optional<Long> postmaster = observe(a()).postmaster();

        failed(a().promote(new Timeline(4), new Epoch(4), SyncSet.ASYNCHRONOUS, () -> false, LIMIT));

        ServerObservation seen = observe(a());
        assertThat(seen.process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(seen.postmaster()).isEqualTo(postmaster);
        assertThat(seen.position()).contains(start);
        assertThat(seen.isFenceRaised()).isTrue();
    }

    @Test
    void a_kill_is_idempotent_and_the_next_start_is_fenced_again() {
        makePrimary();

        assertThat(a().kill(LIMIT)).isTrue();
        assertThat(a().kill(LIMIT)).isTrue();

        ServerObservation ended = observe(a());
        assertThat(ended.process()).isEqualTo(ServerProcess.DOWN);
        assertThat(ended.postmaster()).isEmpty();
        assertThat(ended.receiver()).isEqualTo(ReceiverState.STOPPED);
        assertThat(ended.isFenceRaised()).isTrue();
        assertThat(ended.systemIdentifier()).isPresent();
        assertThat(ended.position())
                .as("the end of the WAL is unknown after a kill")
                .isEmpty();
        failed(a().stopFast(LIMIT));
        failed(a().promote(new Timeline(7), new Epoch(7), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));
        failed(a().stopReceiver(EPOCH, LIMIT));
        failed(a().admitClients(LIMIT));
        done(a().startFenced(LIMIT));
        assertThat(observe(a()).process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(observe(a()).systemIdentifier()).isEqualTo(ended.systemIdentifier());
    }

    @Test
    void a_fast_stop_returns_the_wal_end_and_a_standby_also_has_the_shutdown_record() {
        makePrimary();
        makeStandby(1);
        servers.write(0);

        WalPosition end = done(a().stopFast(LIMIT));

        assertThat(observe(a()).process()).isEqualTo(ServerProcess.DOWN);
        assertThat(observe(a()).position()).contains(end);
        assertThat(done(a().stopFast(LIMIT))).as("again").isEqualTo(end);
        servers.await(
                () -> b().observe()
                        .position()
                        .filter(at -> at.lsn().isAfter(end.lsn()))
                        .isPresent(),
                () -> "b holds the shutdown record behind " + end + ": " + b().observe());
        WalPosition cut = done(b().stopReceiver(EPOCH, LIMIT));
        assertThat(cut.timeline()).isEqualTo(end.timeline());
        promoteStandby();
        done(a().startFenced(LIMIT));
        done(a().follow(servers.upstream(1), LIMIT));
        servers.await(() -> isOnTimeline(5), () -> "a follows without a rewind: " + a().observe());
        Optional<Incarnation> incarnation = observe(a()).incarnation();

        done(a().rewindTo(servers.upstream(1), LIMIT));

        assertThat(observe(a()).incarnation())
                .as("the rewind had no WAL to discard")
                .isEqualTo(incarnation);
    }

    @Test
    void a_stopped_wal_receiver_receives_no_more_wal() {
        makePrimary();
        makeStandby(1);
        servers.write(0);

        WalPosition cut = done(b().stopReceiver(EPOCH, LIMIT));

        servers.write(0);
        ServerObservation seen = observe(b());
        assertThat(seen.receiver()).isEqualTo(ReceiverState.STOPPED);
        assertThat(seen.position()).contains(cut);
        assertThat(done(b().stopReceiver(EPOCH, LIMIT))).isEqualTo(cut);
        servers.losePower(1);
        assertThat(observe(b()).position()).as("the server was not a primary").isEmpty();
        assertThat(done(b().startFenced(LIMIT)))
                .as("the reported WAL survives a power loss")
                .isEqualTo(cut);
        assertThat(done(b().stopFast(LIMIT))).isEqualTo(cut);
        assertThat(observe(b()).position()).as("the server was not a primary").isEmpty();
        done(b().startFenced(LIMIT));
        done(b().follow(servers.upstream(0), LIMIT));
        awaitStreaming(1);
    }

    @Test
    void a_standby_gets_nothing_that_its_primary_has_not_flushed() {
        makePrimary();
        makeStandby(1);

        servers.writeWithoutFlush(0);

        WalPosition theirs = observe(b()).position().orElseThrow();
        WalPosition flushed = observe(a()).position().orElseThrow();
        assertThat(theirs.lsn()).isLessThanOrEqualTo(flushed.lsn());
    }

    @Test
    void an_unreadable_promise_is_replaced_only_by_the_current_upstreams_epoch_or_a_new_promise() {
        makePrimary();
        makeStandby(1);
        servers.garblePromise(1);

        failed(b().follow(upstreamIn(new Epoch(2)), LIMIT));
        failed(b().follow(upstreamIn(new Epoch(4)), LIMIT));
        done(b().follow(upstreamIn(EPOCH), LIMIT));
        failed(b().follow(upstreamIn(new Epoch(2)), LIMIT));
        awaitStreaming(1);

        done(b().stopReceiver(EPOCH, LIMIT));
        servers.garblePromise(1);
        failed(b().follow(upstreamIn(EPOCH), LIMIT));
        done(b().stopReceiver(EPOCH, LIMIT));
        done(b().follow(upstreamIn(EPOCH), LIMIT));
    }

    @Test
    void a_former_primary_with_diverged_wal_can_follow_after_a_rewind() {
        makePrimary();
        makeStandby(1);
        done(b().stopReceiver(EPOCH, LIMIT));
        servers.write(0);
        assertThat(a().kill(LIMIT)).isTrue();
        Optional<Incarnation> incarnation = observe(a()).incarnation();
        promoteStandby();

        done(a().rewindTo(servers.upstream(1), LIMIT));

        assertThat(observe(a()).incarnation()).isPresent().isNotEqualTo(incarnation);
        assertThat(observe(a()).process()).isEqualTo(ServerProcess.IN_RECOVERY);
        assertThat(observe(a()).isFenceRaised()).isTrue();
        done(a().follow(servers.upstream(1), LIMIT));
        servers.await(() -> isOnTimeline(5), () -> "a streams from b: " + a().observe());
    }

    private boolean isOnTimeline(long timeline) {
        ServerObservation seen = observe(a());
        return seen.receiver().isStreaming()
                && seen.position()
                        .filter(at -> at.timeline().equals(new Timeline(timeline)))
                        .isPresent();
    }

    private void promoteStandby() {
        done(b().promote(new Timeline(5), new Epoch(5), SyncSet.ASYNCHRONOUS, () -> true, LIMIT));
        done(b().reconcileSlots(Set.of(servers.upstream(0).node()), LIMIT));
        done(b().checkpoint(LIMIT));
    }
}
