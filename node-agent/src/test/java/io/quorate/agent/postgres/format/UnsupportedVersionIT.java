package io.quorate.agent.postgres.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.feature.adoption.AdoptionPreflight;
import io.quorate.agent.feature.adoption.SlotChoices;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("installation")
class UnsupportedVersionIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String REFUSAL =
            "PostgreSQL 99 is not supported: this version of Quorate supports PostgreSQL 13 to " + MajorVersions.NEWEST;

    @Test
    void a_bootstrap_an_upgrade_and_an_adoption_are_refused() throws IOException {
        try (TestServers servers = TestServers.create(1)) {
            TestServer node = servers.node(0);
            Path program =
                    Files.writeString(servers.root().resolve("postgres"), "#!/bin/sh\necho 'postgres (PostgreSQL) 99'");
            Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));

            assertThat(node.failed(node.restartAgent(1L << 30, servers.root()).initialise(LIMIT)))
                    .contains(REFUSAL);
            assertThat(node.settings().data()).doesNotExist();

            Files.createDirectories(node.dataFile("global"));
            Files.createFile(node.dataFile("global/pg_control"));
            Files.writeString(node.dataFile("PG_VERSION"), "17\n");
            Replacement order = new Replacement.Upgrade(99, false, false, true);
            assertThat(node.done(node.upgrade().prepare(order, true, phase -> {}, LIMIT))
                            .obstacles())
                    .anyMatch(text -> text.startsWith(REFUSAL));

            Files.writeString(node.dataFile("PG_VERSION"), "99\n");
            AdoptionPreflight adoption = new AdoptionPreflight(
                    node.settings(), node.account(), node.processes(), new SlotChoices(Set.of(), Set.of(), Map.of()));
            assertThat(adoption.checkObstacles(LIMIT).lines(false)).contains("refused: " + REFUSAL);
        }
    }
}
