package io.quorate.agent.feature.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.AdoptionObstacle;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.network.peer.ScriptedLog;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.monitor.DataDirectoryOwnership;
import io.quorate.common.EventCode;
import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests adoption on node-a, which brings an existing data directory into a cluster of three nodes. */
class AdoptionTaskTest {
    private static final NodeId SELF = ClusterStates.NODE_A;

    @TempDir
    Path root;

    private final StatusBoard board = new StatusBoard(System::nanoTime);
    private final List<Note> notes = new ArrayList<>();
    private final ScriptedLog log = new ScriptedLog()
            .answering(command -> new ProposalOutcome.Applied(7))
            .state(ClusterStates.bootstrapped());
    private LocalPostgresServer server;

    @BeforeEach
    void create() throws IOException {
        Path data = Files.createDirectory(root.resolve("data"));
        Files.writeString(data.resolve("postgresql.conf"), "work_mem = '9MB'\nfsync = on\n");
        Files.writeString(data.resolve("pg_hba.conf"), "host all all all md5\n");
        ServerConfig settings = new ServerConfig(
                "main",
                SELF,
                Path.of("/bin"),
                data,
                root.resolve("state"),
                "127.0.0.1",
                5432,
                root.resolve("own.conf"),
                root.resolve("own_hba.conf"),
                "postgres",
                root.resolve("secrets"),
                "app",
                "app",
                1L << 30,
                new ReservedSpace(root, 0));
        Files.writeString(data.resolve("PG_VERSION"), "15\n");
        server = new LocalPostgresServer(
                settings,
                ServerAccount.ofAgent(),
                new DataDirectoryProcesses(data),
                DataDirectoryOwnership.in(data, settings.state(), true));
    }

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void no_node_becomes_the_first_primary_before_the_adopted_settings_are_recorded() throws IOException {
        AdoptedServer adopted = adoptedServer(Optional::empty);
        AdoptionTask reconciler = reconciler(adopted);
        receiveStatus(Observations.standby(SELF), Observations.empty(ClusterStates.NODE_B));

        reconciler.reconcile(adopted);
        assertThat(log.proposed()).as("node-c may also have data to adopt").isEmpty();
        assertThat(reconciler.obstacle()).isPresent();

        receiveStatus(Observations.empty(ClusterStates.NODE_C));
        reconciler.reconcile(adopted);

        ChangeSettings change = (ChangeSettings) log.proposed().get(0);
        assertThat(change.version().number()).isEqualTo(1);
        assertThat(change.version().settings().parameters()).containsOnlyKeys("work_mem");
        ClusterState recorded = ClusterStates.bootstrapped()
                .change()
                .settingsVersions(List.of(change.version()))
                .build();
        log.state(recorded);
        assertThat(reconciler.obstacle()).isEmpty();
        reconciler.reconcile(adopted);
        assertThat(log.proposed()).hasSize(1);
        assertThat(notes)
                .as("logged once the settings are recorded, regardless of the proposal's outcome")
                .singleElement()
                .satisfies(note -> assertThat(EventCode.withoutCode(note.facts()))
                        .singleElement()
                        .asString()
                        .startsWith("fsync ("));
        assertThat(server.remarks().notes())
                .as("a reserved parameter needs no action")
                .isEmpty();
    }

    @Test
    void a_repeated_attempt_does_not_repeat_the_notes() throws IOException {
        Files.writeString(root.resolve("data/postgresql.conf"), "archive_command = 'PGPASSWORD=x push %p'\n");
        AdoptedServer adopted = adoptedServer(Optional::empty);
        AdoptionTask reconciler = reconciler(adopted);
        receiveStatus(
                Observations.standby(SELF),
                Observations.empty(ClusterStates.NODE_B),
                Observations.empty(ClusterStates.NODE_C));
        reconciler.reconcile(adopted);
        Files.copy(root.resolve("data/postgresql.conf"), root.resolve("own.conf"));
        reconciler.reconcile(adopted);

        ChangeSettings change = (ChangeSettings) log.proposed().get(0);
        log.state(ClusterStates.bootstrapped()
                .change()
                .settingsVersions(List.of(change.version()))
                .build());
        reconciler.reconcile(adopted);

        assertThat(server.remarks().notes()).singleElement().asString().contains("archive_command (");
    }

    @Test
    void settings_changed_before_the_first_primary_do_not_prevent_recording_the_adopted_settings() throws IOException {
        AdoptedServer adopted = adoptedServer(Optional::empty);
        log.state(ClusterStates.bootstrapped()
                .change()
                .settingsVersions(List.of(new SettingsVersion(
                        1, new PostgresSettings(Map.of("work_mem", "5MB"), List.of(), List.of()), "ann", 0)))
                .build());
        receiveStatus(
                Observations.standby(SELF),
                Observations.empty(ClusterStates.NODE_B),
                Observations.empty(ClusterStates.NODE_C));
        AdoptionTask reconciler = reconciler(adopted);
        assertThat(reconciler.obstacle()).isPresent();

        reconciler.reconcile(adopted);

        ChangeSettings change = (ChangeSettings) log.proposed().get(0);
        assertThat(change.version().number()).isEqualTo(2);
        assertThat(change.version().settings().parameters()).containsExactly(Map.entry("work_mem", "5MB"));
    }

    @Test
    void a_corrected_problem_is_no_longer_reported() throws IOException {
        AdoptedServer adopted = adoptedServer(Optional::empty);
        AdoptionTask reconciler = reconciler(adopted);
        receiveStatus(
                Observations.standby(SELF),
                Observations.empty(ClusterStates.NODE_B),
                Observations.empty(ClusterStates.NODE_C));
        Path hba = root.resolve("data/pg_hba.conf");
        Files.delete(hba);
        reconciler.runOnce();
        assertThat(reconciler.obstacle())
                .hasValueSatisfying(text -> assertThat(text.reason().text()).contains(hba.toString()));

        Files.writeString(hba, "host all all all md5\n");
        reconciler.runOnce();

        assertThat(log.proposed()).hasSize(1);
        assertThat(reconciler.obstacle())
                .hasValueSatisfying(text -> assertThat(text.reason().text()).doesNotContain(hba.toString()));
    }

    @Test
    void removed_data_does_not_block_the_bootstrap() throws IOException {
        AdoptedServer adopted = adoptedServer(Optional::empty);
        AdoptionTask reconciler = reconciler(adopted);
        assertThat(reconciler.obstacle()).isPresent();

        Files.delete(root.resolve("data/PG_VERSION"));
        reconciler.reconcile(adopted);

        assertThat(reconciler.obstacle()).isEmpty();
    }

    /** The existing server must keep serving clients until everything else is ready. */
    @Test
    void adoption_obstacles_are_rechecked_until_none_remain() {
        AtomicReference<Optional<AdoptionObstacle>> found =
                new AtomicReference<>(Optional.of(AdoptionObstacle.RUNNING_SERVER));
        AdoptedServer adopted = adoptedServer(found::get);
        assertThat(adopted.obstacle()).contains(AdoptionObstacle.RUNNING_SERVER);
        assertThat(adopted.isNew()).isFalse();
        found.set(Optional.empty());

        await().untilAsserted(() -> {
            adopted.check();
            assertThat(adopted.obstacle()).isEmpty();
        });

        assertThat(adopted.isNew()).isTrue();
    }

    @Test
    void where_another_node_brings_data_nothing_is_recorded() throws IOException {
        AdoptedServer adopted = adoptedServer(Optional::empty);
        receiveStatus(
                Observations.standby(SELF),
                Observations.standby(ClusterStates.NODE_B),
                Observations.empty(ClusterStates.NODE_C));

        reconciler(adopted).reconcile(adopted);

        assertThat(log.proposed()).isEmpty();
    }

    @Test
    void a_server_that_was_adopted_before_is_left_alone() throws IOException {
        AdoptedServer known = adoptedServer(() -> Optional.of(AdoptionObstacle.blocked("left untouched", false)));
        receiveStatus(
                Observations.standby(SELF),
                Observations.empty(ClusterStates.NODE_B),
                Observations.empty(ClusterStates.NODE_C));

        AdoptionTask reconciler = reconciler(known);
        reconciler.reconcile(known);

        assertThat(log.proposed()).isEmpty();
        assertThat(reconciler.obstacle()).isEmpty();
    }

    @Test
    void reports_slots_that_were_not_created_before_a_failover() throws IOException {
        Files.createDirectories(root.resolve("state"));
        Files.writeString(root.resolve("state/former_slots.txt"), "barman\n");
        NodeId other = ClusterStates.NODE_B;
        ClusterState healthy = ClusterStates.healthy();
        assertThat(healthy.primary().orElseThrow().holder()).isNotEqualTo(other);
        AdoptedServer known = adoptedServer(() -> Optional.of(AdoptionObstacle.blocked("left untouched", false)));
        log.state(healthy);

        new AdoptionTask(other, log, log::propose, board, notes::add, Optional.of(known)).reconcile(known);

        assertThat(notes)
                .singleElement()
                .satisfies(
                        note -> assertThat(note.what()).contains("lacks the replication slots barman", "--add-slot"));
        assertThat(known.hasSlots()).isFalse();
    }

    private AdoptionTask reconciler(AdoptedServer adopted) {
        return new AdoptionTask(SELF, log, log::propose, board, notes::add, Optional.of(adopted));
    }

    private void receiveStatus(NodeStatus... statuses) {
        for (NodeStatus status : statuses) {
            board.put(status);
        }
    }

    private AdoptedServer adoptedServer(Supplier<Optional<AdoptionObstacle>> preflight) {
        return new AdoptedServer(server.context(), preflight, server.ownData()::isServerRunning, SlotChoices.NONE);
    }
}
