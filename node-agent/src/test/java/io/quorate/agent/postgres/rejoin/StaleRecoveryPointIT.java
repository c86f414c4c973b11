package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a standby that began with crash recovery, and whose checkpointer no longer advances the minimum recovery point. */
@Tag("rejoin")
@Tag("versions")
class StaleRecoveryPointIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private final TestServers servers = TestServers.create(3);
    private final TestServer former = servers.node(0);
    private final TestServer successor = servers.node(1);
    private final TestServer third = servers.node(2);

    StaleRecoveryPointIT() throws IOException {}

    @BeforeEach
    void crashThePrimaryAndLetItFollow() throws IOException {
        Files.writeString(former.settings().userConfig(), "autovacuum = off\n");
        Files.writeString(successor.settings().userConfig(), "autovacuum = off\n");
        servers.makePrimary(former);
        former.execute("CREATE TABLE t AS SELECT 'kept' AS v FROM generate_series(1, 100)");
        servers.makeStandby(successor, former);
        for (int segment = 0; segment < 3; segment++) {
            former.execute("SELECT txid_current(), pg_switch_wal()");
        }
        former.execute("CREATE TABLE filler AS SELECT generate_series(1, 300000)");
        awaitReplay(successor, former);
        assertThat(former.server().kill(LIMIT)).isTrue();
        servers.promote(successor, 3);
        servers.awaitCheckpointsAfterPromotions();

        // With this limit, the WAL above makes the checkpointer attempt a restartpoint during crash recovery.
        Files.writeString(former.settings().userConfig(), "max_wal_size = 32MB\nmin_wal_size = 32MB\n");
        servers.startStandby(former, successor);
    }

    @AfterEach
    void stop() throws IOException {
        servers.close();
    }

    @Test
    void a_rewind_undoes_the_changes_after_the_minimum_recovery_point() {
        servers.makeStandby(third, successor);
        successor.execute("CHECKPOINT");
        awaitReplay(third, successor);
        third.done(third.server().stopReceiver(third.epoch(), LIMIT));
        successor.execute("UPDATE t SET v = 'discarded'");
        awaitReplay(former, successor);
        assertThat(successor.server().kill(LIMIT)).isTrue();
        servers.promote(third, 4);
        // The discarded rows are visible only after the new primary has committed their transaction ID.
        for (int i = 0; i < 5; i++) {
            third.execute("SELECT txid_current()");
        }

        former.done(former.server().rewindTo(third.asUpstream(), LIMIT));

        former.done(former.server().follow(third.asUpstream(), LIMIT));
        awaitReplay(former, third);
        assertThat(former.query("SELECT DISTINCT v FROM t")).containsExactly("kept");
    }

    @Tag("slow")
    @Test
    void a_second_crash_does_not_hide_a_copy_of_a_template_that_has_changed() throws IOException {
        boolean hasStrategies =
                DataDirectoryProbe.majorVersion(former.settings().data()).orElseThrow() >= 15;
        successor.execute("CREATE DATABASE shop");
        successor.executeIn("shop", "CREATE TABLE t AS SELECT generate_series(1, 1000) id");
        successor.execute("CHECKPOINT");
        awaitReplay(former, successor);
        former.execute("CHECKPOINT");
        successor.execute("CREATE DATABASE copy TEMPLATE shop" + (hasStrategies ? " STRATEGY FILE_COPY" : ""));
        successor.executeIn("shop", "DELETE FROM t WHERE id > 10");
        awaitReplay(former, successor);
        assertThat(former.server().kill(LIMIT)).isTrue();

        former.done(former.server().startFenced(LIMIT));

        // A restartpoint may have been writing the deletion, and the control file would not show that.
        assertThat(former.server().context().incarnation().damagedId()).isPresent();
    }

    private void awaitReplay(TestServer standby, TestServer primary) {
        RejoinedPair.awaitReplay(servers, standby, primary);
    }
}
