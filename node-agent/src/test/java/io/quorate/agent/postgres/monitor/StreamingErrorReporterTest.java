package io.quorate.agent.postgres.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.ServerLog;
import io.quorate.common.Remark;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StreamingErrorReporterTest {
    private static final String LINE =
            "2026-12-22 [7] FATAL:  could not connect to the primary server: timeout expired\n";

    private final ServerFiles files;
    private final Problems problems = new Problems();
    private final StreamingErrorReporter monitor;

    StreamingErrorReporterTest(@TempDir Path folder) throws IOException {
        files = new ServerFiles(Files.createDirectory(folder.resolve("data")), folder.resolve("state"));
        monitor = new StreamingErrorReporter(new ServerLog(files, ServerLogConfig.DEFAULT), problems, Duration.ZERO);
    }

    @BeforeEach
    void logAnEarlierError() throws IOException {
        Files.createDirectories(files.logDirectory());
        Files.writeString(files.log(), LINE);
    }

    private static ServerObservation standby(boolean isStreaming) {
        return Observations.server(ServerProcess.IN_RECOVERY)
                .receiver(new ReceiverState(Optional.of(new NodeId("node-a")), isStreaming, isStreaming))
                .build();
    }

    private Optional<String> poll(boolean isStreaming) {
        monitor.update(standby(isStreaming));
        return problems.remarks().cause().map(Remark::text);
    }

    @Test
    void a_repeated_receiver_error_is_reported_until_streaming_resumes_or_the_error_stops() throws IOException {
        assertThat(poll(false)).isEmpty();
        assertThat(poll(false)).as("older log entries are ignored").isEmpty();

        Files.writeString(files.log(), LINE, StandardOpenOption.APPEND);
        assertThat(poll(false))
                .contains("PostgreSQL reports: could not connect to the primary server: timeout expired");
        assertThat(poll(true)).isEmpty();

        assertThat(poll(false)).isEmpty();
        Files.writeString(files.log(), LINE, StandardOpenOption.APPEND);
        assertThat(poll(false)).isPresent();
        assertThat(poll(false)).as("one interval later").isPresent();
        assertThat(poll(false)).as("two intervals later").isEmpty();
    }

    @Test
    void an_unreadable_server_log_is_reported_as_the_cause() throws IOException {
        assertThat(poll(false)).isEmpty();
        Files.delete(files.log());
        Files.createDirectory(files.log());

        assertThat(poll(false)).hasValueSatisfying(text -> assertThat(text).contains("server log could not be read"));
    }
}
