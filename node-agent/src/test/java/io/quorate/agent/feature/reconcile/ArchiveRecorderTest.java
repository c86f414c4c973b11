package io.quorate.agent.feature.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.postgres.archive.OwnArchiver;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.ServerContexts;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In these tests, node A is the primary on timeline 2, and has its own archive_command. */
class ArchiveRecorderTest {
    private final List<ClusterCommand> proposed = new ArrayList<>();
    private ServerContext context;
    private Path statuses;
    private int segments;

    @BeforeEach
    void create(@TempDir Path root) throws IOException {
        context = ServerContexts.below(root);
        statuses = Files.createDirectories(context.files().wal().resolve("archive_status"));
        configure("on");
    }

    private void configure(String mode) throws IOException {
        Files.writeString(
                context.files().data().resolve("postgresql.auto.conf"),
                "archive_mode = " + mode + "\narchive_command = 'upload %p'\n");
    }

    private ArchiveRecorder start(NodeId self) {
        return new ArchiveRecorder(
                self,
                (command, _) -> {
                    proposed.add(command);
                    return new CompletableFuture<>();
                },
                Journal.NONE,
                new OwnArchiver(context));
    }

    /** Marks a segment as archived. The clock of the file system can lag, so its time is renewed until it is the present. */
    private void archive() throws IOException {
        Instant now = Instant.now();
        Path file;
        do {
            file = statuses.resolve("00000002%016X.done".formatted(segments));
            Files.deleteIfExists(file);
            Files.createFile(file);
        } while (Files.getLastModifiedTime(file).compareTo(FileTime.from(now)) <= 0);
        segments++;
    }

    private static void poll(ArchiveRecorder recorder, Map<String, String> parameters) throws IOException {
        ClusterState state = ClusterStates.healthy()
                .change()
                .settingsVersions(List.of(
                        new SettingsVersion(1, new PostgresSettings(parameters, List.of(), List.of()), "ops", 1)))
                .build();
        recorder.poll(state, () -> new ClusterView(state, Map.of(), SeenStatus.FRESH));
    }

    @Test
    void a_new_agent_records_the_archive_only_after_another_file_has_been_archived() throws IOException {
        archive();
        ArchiveRecorder recorder = start(ClusterStates.NODE_A);
        poll(recorder, Map.of("jit", "off"));
        assertThat(proposed).isEmpty();

        archive();
        poll(recorder, Map.of("jit", "off"));
        poll(recorder, Map.of("jit", "off"));

        assertThat(proposed)
                .singleElement()
                .isInstanceOfSatisfying(
                        ChangeSettings.class,
                        change -> assertThat(change.version().settings().parameters())
                                .isEqualTo(Map.of("jit", "off", "archive.required", "on")));
    }

    @ParameterizedTest
    @CsvSource({"archive.required, on", "archive_command, upload", "archive_mode, off"})
    void files_from_while_no_record_was_needed_do_not_count_later(String name, String value) throws IOException {
        ArchiveRecorder recorder = start(ClusterStates.NODE_A);
        archive();

        poll(recorder, Map.of(name, value));
        poll(recorder, Map.of());

        assertThat(proposed).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/bin/true", "true", ":", "cd ."})
    void a_command_that_discards_wal_does_not_count(String command) throws IOException {
        Files.writeString(
                context.files().data().resolve("postgresql.auto.conf"),
                "archive_mode = on\narchive_command = '" + command + "'\n");
        ArchiveRecorder recorder = start(ClusterStates.NODE_A);
        archive();

        poll(recorder, Map.of());

        assertThat(proposed).isEmpty();
    }

    @Test
    void neither_a_standby_nor_a_command_without_archive_mode_counts() throws IOException {
        ArchiveRecorder standby = start(ClusterStates.NODE_B);
        archive();
        poll(standby, Map.of());

        configure("off");
        ArchiveRecorder primary = start(ClusterStates.NODE_A);
        archive();
        poll(primary, Map.of());

        assertThat(proposed).isEmpty();
    }
}
