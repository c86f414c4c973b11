package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.archive.BackedUpServer;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the recovery of a backup with more replication origins than PostgreSQL allows by default. Each subscription has one. */
@Tag("slow")
@Tag("restore")
class ReplicationOriginsIT {
    @Test
    void a_backup_with_eleven_replication_origins_is_recovered() throws Exception {
        try (BackedUpServer server = new BackedUpServer()) {
            String postgres = PostgresBinaries.find().resolve("postgres").toString();
            String version = new Programs()
                    .run(List.of(postgres, "--version"), Map.of(), BackedUpServer.LIMIT)
                    .output();
            boolean hasOwnLimit = !version.matches("(?s).*\\) 1[3-7]\\D.*");
            Files.writeString(
                    server.primary.settings().userConfig(),
                    (hasOwnLimit ? "max_active_replication_origins" : "max_replication_slots") + " = 11\n");
            server.start("");
            server.primary.execute("SELECT pg_replication_origin_create('o' || i) FROM generate_series(1, 11) i");
            server.primary.execute("SELECT pg_replication_origin_advance(roname, '0/1') FROM pg_replication_origin");
            var _ = server.backUp("full");

            assertThat(server.verify()).contains(server.list().get(0).label());
        }
    }
}
