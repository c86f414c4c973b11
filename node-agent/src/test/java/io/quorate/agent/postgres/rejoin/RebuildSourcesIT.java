package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.common.CloneOptions;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the choice between a backup, a standby and the primary. */
@Tag("slow")
@Tag("rejoin")
class RebuildSourcesIT extends RebuildFixture {
    RebuildSourcesIT() throws IOException {}

    @Test
    void a_source_whose_copy_never_streamed_is_omitted_until_the_node_has_streamed() throws Exception {
        backedUp.backUp("full");
        servers.makeStandby(standby, primary);

        node.done(cloneAutomatically());
        assertThat(label()).contains("pgBackRest");
        node.done(cloneAutomatically());
        assertThat(label()).contains("BACKUP FROM: standby");
        node.done(cloneAutomatically());
        assertThat(label()).doesNotContain("pgBackRest", "standby");

        assertCatchesUp();
        servers.await(
                () -> node.observe().receiver().isStreaming() && Files.notExists(RebuildRecord.file(files().state())),
                () -> "the record is removed");
        node.done(cloneAutomatically());
        assertThat(label()).contains("pgBackRest");
    }

    @Test
    void only_an_automatic_choice_falls_back() throws Exception {
        backedUp.backUp("full");
        node.done(reinit(FROM_BACKUP));
        assertThat(node.failed(cloneAutomatically())).contains("--from backup cannot catch up");

        corruptBackup();
        assertThat(node.failed(reinit(FROM_BACKUP)))
                .contains(" on " + node.settings().node() + ": pgbackrest restore");
        assertThat(node.failed(cloneAutomatically())).contains("pgbackrest restore");
        assertThat(retained()).isEmpty();

        servers.makeStandby(standby, primary);
        node.done(reinit(CloneOptions.DEFAULT));
        assertThat(label()).contains("BACKUP FROM: standby");
        assertCatchesUp();
    }

    @Test
    void a_backup_of_an_earlier_timeline_is_used_only_if_it_leads_to_the_primary() throws Exception {
        backedUp.backUp("full");
        String segment = backedUp.archiveSegment();
        primary.done(primary.server().stopFast(LIMIT));
        primary.done(primary.server().startFenced(LIMIT));
        Promoted promoted = servers.promote(primary, 4);
        primary.execute("ALTER SYSTEM SET work_mem = '7MB'");
        Files.writeString(primary.dataFile("pg_hba.conf"), "# after the backup\n", StandardOpenOption.APPEND);
        backedUp.archiveSegment();

        record(new Promoted(promoted.timeline(), promoted.parentTimeline(), new Lsn(2)));
        assertThat(node.failed(reinit(FROM_BACKUP))).contains("none belongs to");
        history.remove(1);
        record(promoted);
        ClusterView otherSystem = new ClusterView(
                view().state().change().systemIdentifier(Optional.of(7L)).build(), view().statuses(), LIMIT);
        assertThat(node.failed(rebuild(otherSystem, Optional.of(FROM_BACKUP)))).contains("none belongs to");

        node.done(reinit(FROM_BACKUP));
        assertThat(node.dataFile("pg_wal/00000002.history"))
                .hasSameBinaryContentAs(primary.dataFile("pg_wal/00000002.history"));
        assertThat(node.dataFile("pg_hba.conf")).content().contains("after the backup");
        assertThat(node.dataFile("postgresql.auto.conf"))
                .content()
                .contains("7MB")
                .doesNotContain("pgBackRest");
        assertCatchesUp();

        Files.delete(backedUp.file("archive", segment));
        assertThat(node.failed(reinit(FROM_BACKUP))).contains(segment + ", which is missing from the archive");
        Files.delete(backedUp.file("backup", "pg_control"));
        assertThat(node.failed(reinit(FROM_BACKUP))).contains("missing or truncated files");
        assertThat(node.observe().receiver().isStreaming()).isTrue();
    }

    @Test
    void a_logical_slot_that_is_newer_than_the_backup_can_be_used_after_a_failover() throws Exception {
        backedUp.backUp("full");
        SettingsVersion settings = new SettingsVersion(
                2,
                new PostgresSettings(Map.of("wal_level", "logical"), List.of(), List.of())
                        .withSlots(List.of(new PermanentSlot("changes", "postgres", "test_decoding"))),
                "test",
                1);
        primary.nodeSettings()
                .recorded(new SettingsVersion(1, settings.settings().withSlots(List.of()), "test", 1));
        primary.done(primary.server().stopFast(LIMIT));
        primary.done(primary.server().startFenced(LIMIT));
        record(servers.promote(primary, 3));
        primary.nodeSettings().reconcileSlots(settings, Optional.empty(), List.of(), LIMIT);
        primary.execute("INSERT INTO t VALUES (-5)");
        backedUp.archiveSegment();
        node.nodeSettings().recorded(settings);

        node.done(reinit(FROM_BACKUP));
        assertCatchesUp();
        NodeSettings slots = node.nodeSettings();
        slots.apply(settings, LIMIT);
        servers.await(() -> isValidAfterSync(slots, settings), () -> "the copy of the slot is valid");
        assertThat(primary.server().kill(LIMIT)).isTrue();
        node.done(node.server().stopReceiver(new Epoch(4), LIMIT));
        servers.promote(node, 4);

        assertThat(node.query("SELECT data FROM pg_logical_slot_get_changes('changes', NULL, NULL)"))
                .anyMatch(change -> change.endsWith(":-5"));
    }

    @Test
    void a_copy_of_a_standby_gets_the_alter_system_settings_of_the_primary() throws Exception {
        servers.makeStandby(standby, primary);
        servers.makeStandby(node, primary);
        primary.execute("ALTER SYSTEM SET lock_timeout = '55s'");
        standby.execute("ALTER SYSTEM SET default_transaction_read_only = on");
        node.execute("ALTER SYSTEM SET work_mem = '77MB'");

        node.done(reinit(new CloneOptions(standby.settings().node().name(), "", false)));

        assertThat(node.dataFile("postgresql.auto.conf"))
                .content()
                .contains("lock_timeout")
                .doesNotContain("default_transaction_read_only", "work_mem");
        assertThat(node.server().problems()).anyMatch(note -> note.contains("changed lock_timeout, work_mem"));
        assertThat(files().state().resolve("postgresql.auto.conf.replaced"))
                .content()
                .contains("work_mem = '77MB'");
        assertCatchesUp();
    }

    @Test
    void the_wal_of_an_idle_logical_slot_is_copied_without_much_garbage() throws Exception {
        SettingsVersion settings = new SettingsVersion(
                2,
                new PostgresSettings(Map.of("wal_level", "logical"), List.of(), List.of())
                        .withSlots(List.of(new PermanentSlot("changes", "postgres", "test_decoding"))),
                "test",
                1);
        primary.nodeSettings()
                .recorded(new SettingsVersion(1, settings.settings().withSlots(List.of()), "test", 1));
        primary.done(primary.server().stopFast(LIMIT));
        primary.done(primary.server().startFenced(LIMIT));
        record(servers.promote(primary, 3));
        primary.nodeSettings().reconcileSlots(settings, Optional.empty(), List.of(), LIMIT);
        List<String> segments =
                List.of(backedUp.archiveSegment(), backedUp.archiveSegment(), backedUp.archiveSegment());
        node.nodeSettings().recorded(settings);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        node.done(reinit(new CloneOptions(primary.settings().node().name(), "", false)));

        // The three segments have 48 MB. As hexadecimal text, they took five times as much.
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(140L << 20);
        for (String segment : segments) {
            assertThat(Files.mismatch(files().wal().resolve(segment), primary.dataFile("pg_wal/" + segment)))
                    .isEqualTo(-1);
        }
    }

    private boolean isValidAfterSync(NodeSettings slots, SettingsVersion settings) {
        try {
            slots.reconcileSlots(settings, Optional.of(primary.asUpstream()), List.of(), LIMIT);
            return node.server().context().slotMarks().isValid("changes", primary.epoch());
        } catch (IOException retriedLikeTheAgentDoes) {
            return false;
        }
    }
}
