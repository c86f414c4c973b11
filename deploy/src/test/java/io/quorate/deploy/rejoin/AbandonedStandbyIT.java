package io.quorate.deploy.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.SharedCluster;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Verifies that a standby whose data has become unusable is rebuilt without operator intervention. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
@Tag("rejoin")
class AbandonedStandbyIT {
    /** The offset of a byte of the random nonce in pg_control. Only the file's checksum depends on it. */
    private static final long NONCE_OFFSET = 262;

    @Test
    void a_standby_that_fails_at_each_start_is_cloned_and_its_old_data_is_retained(Incident incident)
            throws SQLException, IOException {
        LocalCluster cluster = incident.cluster();
        String standby = incident.standbys().get(0);
        AgentLog log = AgentLog.of(cluster.node(standby));
        try (InsertLoad load = incident.load()) {
            incident.awaitRows("rows before", load);
            cluster.crash(standby, "host");
            long kept = countRetained(cluster.data(standby));
            damage(cluster.data(standby).resolve("global/pg_control"));
            Duration rejoin = incident.start(standby);
            incident.report("standby's control file damaged, cloned", load, rejoin);
            assertThat(log.since()).anyMatch(line -> line.contains("rule=\"N56\""));
            assertThat(countRetained(cluster.data(standby))).isEqualTo(kept + 1);
            assertThat(cluster.status().epoch()).isEqualTo(incident.before().epoch());
        }
    }

    private static void damage(Path control) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(control.toFile(), "rw")) {
            file.seek(NONCE_OFFSET);
            int before = file.read();
            file.seek(NONCE_OFFSET);
            file.write(~before);
        }
    }

    /** Counts the old data directories that clones have retained. */
    private static long countRetained(Path data) throws IOException {
        try (Stream<Path> beside = Files.list(data.getParent())) {
            return beside.filter(path -> path.getFileName().toString().startsWith("data.moved-"))
                    .count();
        }
    }
}
