package io.quorate.agent.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.StandbyProgress;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests epochs, promises and synchronous replication for every {@link PostgresServer} implementation. node-a is primary
 * in epoch 3.
 */
public abstract class SyncContract extends ServerContract {
    private static final Epoch LATER = new Epoch(5);

    @Test
    void a_standby_streams_under_its_name_and_epoch_and_every_server_reports_its_epoch() {
        makePrimary();
        assertThat(observe(a()).epoch()).isEqualTo(EPOCH);
        makeStandby(1);

        awaitConfirmed(Set.of(node(1)));
        StandbyProgress standby = observe(a()).replication().standbys().get(0);
        assertThat(standby.node()).isEqualTo(node(1));
        assertThat(standby.epoch()).isEqualTo(EPOCH);
        assertThat(observe(b()).epoch()).isEqualTo(EPOCH);
        assertThat(observe(b()).replication().standbys()).isEmpty();

        done(b().stopFast(LIMIT));
        done(b().startFenced(LIMIT));
        assertThat(observe(b()).epoch()).as("the last known epoch").isEqualTo(EPOCH);
    }

    @Test
    void a_server_that_has_never_been_in_an_epoch_reports_epoch_0() {
        servers.initialise(0);
        done(a().startFenced(LIMIT));

        assertThat(observe(a()).epoch()).isEqualTo(Epoch.NONE);
    }

    @Test
    void a_commit_waits_for_exactly_the_listed_standbys() {
        makePrimary();
        makeStandby(1);
        makeStandby(2);
        SyncSet onlyB = new SyncSet(Set.of(node(1)), 1);
        done(a().applySync(EPOCH, onlyB, LIMIT));
        assertThat(observe(a()).replication().configured()).contains(onlyB);
        done(b().stopReceiver(EPOCH, LIMIT));

        ServersUnderTest.Commit commit = servers.commit(0);

        servers.assertStaysWaiting(commit);
        done(b().follow(servers.upstream(0), LIMIT));
        awaitAcknowledged(commit);
    }

    @Test
    void a_promotion_with_a_set_lets_the_first_commit_wait_for_it() {
        makePrimary(new SyncSet(Set.of(node(1)), 1));

        ServersUnderTest.Commit commit = servers.commit(0);

        servers.assertStaysWaiting(commit);
        makeStandby(1);
        awaitAcknowledged(commit);
    }

    @Test
    void a_blocked_list_acknowledges_nothing_however_many_stream() {
        makePrimary(SyncSet.BLOCKED);
        makeStandby(1);
        assertThat(observe(a()).replication().configured()).contains(SyncSet.BLOCKED);

        ServersUnderTest.Commit commit = servers.commit(0);

        servers.assertStaysWaiting(commit);
        SyncSet twoOfOne = new SyncSet(Set.of(node(1)), 2);
        done(a().applySync(EPOCH, twoOfOne, LIMIT));
        assertThat(observe(a()).replication().configured()).contains(twoOfOne);
        awaitConfirmed(Set.of(node(1)));
        servers.assertStaysWaiting(commit);
        done(a().applySync(EPOCH, new SyncSet(Set.of(node(1)), 1), LIMIT));
        awaitAcknowledged(commit);
    }

    @Test
    void what_was_acknowledged_under_the_former_set_lies_before_the_position_that_a_change_returns() {
        makePrimary();
        makeStandby(1);
        makeStandby(2);
        Set<NodeId> both = Set.of(node(1), node(2));
        Lsn last = new Lsn(0);
        for (SyncSet next : new SyncSet[] {
            new SyncSet(Set.of(node(1)), 1),
            new SyncSet(both, 1),
            new SyncSet(both, 2),
            new SyncSet(Set.of(node(2)), 1),
            SyncSet.ASYNCHRONOUS,
            new SyncSet(Set.of(node(1)), 1)
        }) {
            ServersUnderTest.Commit before = servers.commit(0);
            awaitAcknowledged(before);
            Lsn acknowledged = before.end();

            Lsn position = done(a().applySync(EPOCH, next, LIMIT));

            assertThat(position).isGreaterThanOrEqualTo(acknowledged).isGreaterThanOrEqualTo(last);
            assertThat(done(a().applySync(EPOCH, next, LIMIT))).as("again").isGreaterThanOrEqualTo(position);
            assertThat(observe(a()).replication().configured()).contains(next);
            last = position;
        }
        awaitAcknowledged(servers.commit(0));
    }

    @Test
    void commits_wait_once_a_standby_is_listed_and_are_released_when_the_list_is_cleared() {
        makePrimary();
        makeStandby(1);
        done(b().stopReceiver(EPOCH, LIMIT));
        awaitAcknowledged(servers.commit(0));

        done(a().applySync(EPOCH, new SyncSet(Set.of(node(1)), 1), LIMIT));
        ServersUnderTest.Commit commit = servers.commit(0);

        servers.assertStaysWaiting(commit);
        done(a().applySync(EPOCH, SyncSet.ASYNCHRONOUS, LIMIT));
        awaitAcknowledged(commit);
    }

    @Test
    void a_disconnected_standby_does_not_acknowledge_even_wal_that_it_had_confirmed() {
        makePrimary(SyncSet.BLOCKED);
        makeStandby(1);
        ServersUnderTest.Commit commit = servers.commit(0);
        awaitConfirmed(Set.of(node(1)));
        done(b().stopReceiver(EPOCH, LIMIT));

        done(a().applySync(EPOCH, new SyncSet(Set.of(node(1)), 1), LIMIT));

        servers.assertStaysWaiting(commit);
        done(b().follow(servers.upstream(0), LIMIT));
        awaitAcknowledged(commit);
    }

    @Test
    void commits_and_promises_depend_on_the_standbys_flush_and_not_its_replay() {
        makePrimary();
        makeStandby(1);
        done(a().applySync(EPOCH, new SyncSet(Set.of(node(1)), 1), LIMIT));
        servers.delayReplay(1, true);

        awaitAcknowledged(servers.commit(0));

        servers.await(() -> !b().observe().isLocalReplayFinished(), () -> "b is behind: " + b().observe());
        ServerObservation behind = observe(b());
        assertThat(behind.replayLsn().orElseThrow())
                .isLessThan(behind.position().orElseThrow().lsn());
        WalPosition promised = done(b().stopReceiver(EPOCH, LIMIT));
        assertThat(promised.lsn())
                .isGreaterThanOrEqualTo(behind.position().orElseThrow().lsn());
        assertThat(observe(b()).replayLsn()).isEqualTo(behind.replayLsn());
        servers.delayReplay(1, false);
        servers.await(
                () -> b().observe().replayLsn().equals(Optional.of(promised.lsn())),
                () -> "b has replayed it: " + b().observe());
    }

    @Test
    void a_waiting_commit_is_invisible_until_its_server_restarts() {
        makePrimary(SyncSet.BLOCKED);
        ServersUnderTest.Commit commit = servers.commit(0);
        servers.assertStaysWaiting(commit);
        assertThat(commit.isVisible()).isFalse();

        servers.losePower(0);
        done(a().startFenced(LIMIT));
        // The commit may stay invisible during recovery, because a checkpoint taken while it was waiting lists the
        // transaction as in progress.
        done(a().promote(new Timeline(3), EPOCH.next(), SyncSet.BLOCKED, () -> true, LIMIT));

        assertThat(commit.isVisible()).isTrue();
    }

    @Test
    void a_standby_with_the_name_of_an_older_epoch_does_not_count() {
        makePrimary();
        done(b().cloneFrom(servers.upstream(0), LIMIT));
        done(b().startFenced(LIMIT));
        done(b().follow(upstreamIn(new Epoch(2)), LIMIT));
        awaitStreaming(1);
        done(a().applySync(EPOCH, new SyncSet(Set.of(node(1)), 1), LIMIT));

        ServersUnderTest.Commit commit = servers.commit(0);

        servers.assertStaysWaiting(commit);
        assertThat(observe(a()).replication().confirmed(EPOCH, new Lsn(0))).isEmpty();
        done(b().follow(servers.upstream(0), LIMIT));
        awaitAcknowledged(commit);
    }

    @Test
    void only_the_primary_of_the_same_epoch_accepts_a_synchronous_standby_list() {
        makePrimary();
        makeStandby(1);

        failed(a().applySync(LATER, SyncSet.ASYNCHRONOUS, LIMIT));
        failed(b().applySync(EPOCH, SyncSet.ASYNCHRONOUS, LIMIT));
        done(a().kill(LIMIT) ? a().startFenced(LIMIT) : ActionResult.failed("the server could not be killed"));
        failed(a().applySync(EPOCH, SyncSet.ASYNCHRONOUS, LIMIT));
    }

    @Test
    void a_promotion_that_is_given_up_leaves_epoch_and_list_as_they_were() {
        makePrimary();
        makeStandby(1);
        done(b().stopReceiver(LATER, LIMIT));

        failed(b().promote(new Timeline(7), LATER, SyncSet.ASYNCHRONOUS, () -> false, LIMIT));

        assertThat(observe(b()).epoch()).isEqualTo(EPOCH);
        SyncSet onlyC = new SyncSet(Set.of(node(2)), 1);
        done(b().promote(new Timeline(8), LATER, onlyC, () -> true, LIMIT));
        ServerObservation seen = observe(b());
        assertThat(seen.epoch()).isEqualTo(LATER);
        assertThat(seen.replication().configured()).isEqualTo(Optional.of(onlyC));
    }

    @Test
    void a_promise_refuses_every_older_upstream_and_never_goes_backwards() {
        makePrimary();
        makeStandby(1);

        done(b().stopReceiver(LATER, LIMIT));

        failed(b().follow(servers.upstream(0), LIMIT));
        done(b().stopReceiver(EPOCH, LIMIT));
        failed(b().follow(servers.upstream(0), LIMIT));
        failed(b().rewindTo(servers.upstream(0), LIMIT));
        done(b().startFenced(LIMIT));
        failed(b().follow(servers.upstream(0), LIMIT));
        assertThat(observe(b()).receiver().isStopped()).isTrue();
        done(b().follow(upstreamIn(LATER), LIMIT));
    }

    /** Waits until the given standbys have confirmed all WAL of the primary. */
    private void awaitConfirmed(Set<NodeId> nodes) {
        Lsn end = observe(a()).position().orElseThrow().lsn();
        servers.await(
                () -> a().observe().replication().confirmed(EPOCH, end).equals(nodes),
                () -> nodes + " have confirmed " + end + ": " + a().observe());
    }

    private void awaitAcknowledged(ServersUnderTest.Commit commit) {
        servers.await(commit::isAcknowledged, () -> "the commit is acknowledged: " + a().observe());
    }
}
