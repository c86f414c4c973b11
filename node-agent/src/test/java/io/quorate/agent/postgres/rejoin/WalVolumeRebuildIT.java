package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.feature.backup.restore.FreshRestore;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a configured WAL directory, with segments that are too large for PostgreSQL's default min_wal_size. */
@Tag("slow")
@Tag("rejoin")
class WalVolumeRebuildIT extends RebuildFixture {
    private final Path volume = backedUp.directory("wal");

    WalVolumeRebuildIT() throws IOException {
        Files.createDirectory(volume.resolve("lost+found"));
        List.of(primary, node, standby)
                .forEach(each -> each.configure(new InitdbConfig("C", "LATIN1", 64L << 20, Optional.of(volume))));
    }

    @Test
    void a_first_clone_from_a_backup_a_restore_and_a_rewind_use_the_volume() throws Exception {
        backedUp.backUp("full");
        node.done(reinit(FROM_BACKUP));
        assertCatchesUp();
        assertThat(backedUp.verify()).startsWith("verified backup");
        standby.done(new FreshRestore(
                        standby.settings(),
                        standby.account(),
                        RestorePoint.of(backedUp.plan, "latest"),
                        StanzaUse.DRILL)
                .run(phase -> {}));

        node.done(node.server().stopReceiver(new Epoch(2), LIMIT));
        primary.execute("DELETE FROM t");
        primary.done(primary.server().stopFast(LIMIT));
        servers.promote(node, 3);
        primary.done(primary.server().rewindTo(node.asUpstream(), LIMIT));
        servers.startStandby(/* node= */ primary, /* primary= */ node);

        assertThat(primary.query("SELECT count(*) FROM t")).containsExactly("5001");
        assertThat(primary.query("SHOW wal_segment_size")).containsExactly("64MB");
        for (TestServer each : List.of(primary, node, standby)) {
            assertThat(each.dataFile("pg_wal").toRealPath())
                    .hasParent(volume)
                    .isDirectoryContaining("regex:.*/[0-9A-F]{24}");
        }
    }
}
