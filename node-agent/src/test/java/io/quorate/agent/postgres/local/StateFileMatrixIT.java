package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.Checksums;
import io.quorate.agent.os.FileFault;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Applies every fault to every file that the agent has written for a standby, and starts the standby again. */
@Tag("slow")
@Tag("damage")
class StateFileMatrixIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final Epoch EPOCH = new Epoch(2);
    private static final String RULE = "host all all 192.0.2.0/24 reject";
    private static final SettingsVersion SETTINGS = new SettingsVersion(
            2, new PostgresSettings(Map.of("work_mem", "12MB"), List.of(RULE), List.of("staff olga app")), "ops", 0);

    /** A cluster that does not rely on the standby, which may therefore replace an unknown promise. */
    private static final ClusterState CLUSTER = ClusterStates.bootstrapped()
            .change()
            .lease(Optional.of(new Lease(ClusterStates.NODE_A, EPOCH, LIMIT, 5, "test", Optional.empty(), 0)))
            .build();

    private TestServers servers;
    private TestServer primary;
    private TestServer standby;
    private int rows;

    @BeforeEach
    void create() throws IOException, InterruptedException {
        servers = TestServers.replicating(2);
        primary = servers.node(0);
        standby = servers.node(1);
        primary.execute("CREATE TABLE t (i int)");
        standby.done(standby.server().stopReceiver(EPOCH, LIMIT));
        standby.done(standby.server().stopFast(LIMIT));
        runStandby();
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @TestFactory
    List<DynamicTest> the_standby_streams_again_with_its_settings_and_every_row() throws IOException {
        Path state = standby.settings().state();
        try (Stream<Path> tree = Files.walk(state)) {
            // The loss comes last, because some files are written again only when they are needed.
            return tree.filter(Files::isRegularFile)
                    .sorted()
                    .flatMap(file -> Stream.of(
                                    FileFault.FLIPPED_BIT, FileFault.HALVED, FileFault.ZEROED, FileFault.MISSING)
                            .map(fault -> DynamicTest.dynamicTest(
                                    state.relativize(file) + " " + fault, () -> check(file, fault))))
                    .toList();
        }
    }

    private void check(Path file, FileFault fault) throws IOException, InterruptedException {
        byte[] before = Files.readAllBytes(file);
        fault.applyTo(file);
        Checksums.repairIn(standby.settings().state());
        if (Files.notExists(file) || !Arrays.equals(before, Files.readAllBytes(file))) {
            runStandby();
        }
    }

    private void runStandby() throws IOException, InterruptedException {
        primary.execute("INSERT INTO t VALUES (1)");
        List<String> expected = List.of(String.valueOf(++rows));
        standby.restartAgent().updateClusterState(CLUSTER);
        standby.nodeSettings().recorded(SETTINGS);
        servers.startStandby(standby, primary);
        standby.nodeSettings().apply(SETTINGS, LIMIT);
        servers.await(
                () -> standby.query("SELECT count(*) FROM pg_class WHERE relname = 't'")
                                .equals(List.of("1"))
                        && standby.query("SELECT count(*) FROM t").equals(expected),
                () -> "the standby has every row");
        assertThat(standby.query("SELECT reset_val FROM pg_settings WHERE name = 'work_mem'"))
                .containsExactly("12288");
        assertThat(standby.server().context().files().hba()).content().contains(RULE);
        assertThat(standby.observe().incarnation()).isPresent();
        assertThat(standby.server().problems()).isEmpty();
        standby.done(standby.server().stopFast(LIMIT));
    }
}
