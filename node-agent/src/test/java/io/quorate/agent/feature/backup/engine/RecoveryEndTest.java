package io.quorate.agent.feature.backup.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.model.Lineage;
import io.quorate.agent.feature.backup.model.RecoveryPlan;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RecoveryEndTest {
    private static final String TIME = "2026-12-21T12:00Z";
    private static final Lineage LINEAGE = new Lineage(new Timeline(3), List.of(at(2, 0x5000)));

    private static WalPosition at(long timeline, long lsn) {
        return new WalPosition(new Timeline(timeline), new Lsn(lsn));
    }

    private static void require(String target, WalPosition end, String reason) throws IOException, OperationFailed {
        StoredBackup backup = BackupInfoTest.parse(
                        "[{\"backup\": [{\"lsn\": {\"stop\": \"0/1000\"}, \"archive\": {\"stop\": \"000000020000000000000000\"}}]}]")
                .backups()
                .get(0);
        Optional<RecoveryPlan.Stop> stop = target.startsWith("xid:")
                ? Optional.of(new RecoveryPlan.Stop(new Lsn(0x6018), new Lsn(0x6040), false))
                : Optional.empty();
        new RecoveryEnd(end, reason, new Timeline(4))
                .require(
                        RestorePoint.of(
                                BackupPlan.of(Map.of("backup.stanza", "shop")).orElseThrow(), target),
                        new RecoveryPlan(backup, Optional.of(LINEAGE), stop, List.of()),
                        Optional.of(LINEAGE));
    }

    @Test
    void a_recovery_that_stopped_for_its_target_passes() {
        assertThatCode(() -> {
                    require(TIME, at(2, 0x5000), "before 2026-12-21 12:00:01+00");
                    require("xid:7", at(3, 0x6000), "before LSN 0/6018");
                    require("latest", at(3, 0x9000), "no recovery target specified");
                })
                .doesNotThrowAnyException();
    }

    @Test
    void a_recovery_that_stopped_elsewhere_fails() {
        assertThatThrownBy(() -> require(TIME, at(2, 0x6000), "before 2026-12-21 12:00:01+00"))
                .hasMessageContaining("belongs to timeline 3");
        assertThatThrownBy(() -> require(TIME, at(2, 0x800), "before 2026-12-21 12:00:01+00"))
                .hasMessageContaining("before the end of backup");
        assertThatThrownBy(() -> require(TIME, at(3, 0x6000), "no recovery target specified"))
                .hasMessageContaining("did not reach");
        assertThatThrownBy(() -> require("xid:7", at(3, 0x6040), "after LSN 0/6018"))
                .hasMessageContaining("did not reach");
        assertThatThrownBy(() -> require("latest", at(2, 0x1000), "reached consistency"))
                .hasMessageContaining("did not reach");
    }

    /** Earlier Quorate versions archived such history files. */
    @Test
    void timelines_that_a_recovery_never_reached_are_no_ancestors() {
        Lineage lineage = new Lineage(new Timeline(5), List.of(at(1, 100), at(2, 500), at(3, 700), at(4, 300)));

        assertThat(lineage.switches()).containsExactly(at(1, 100), at(2, 300));
        assertThat(lineage.contains(at(2, 300))).isTrue();
        assertThat(lineage.contains(at(2, 400))).isFalse();
        assertThat(lineage.contains(at(3, 600))).isFalse();
    }
}
