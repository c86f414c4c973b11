package io.quorate.agent.postgres.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.observation.Observations;
import io.quorate.agent.observation.ReceiverState;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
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

class StreamingComplaintTest {
    private static final String LINE =
            "2026-12-22 [7] FATAL:  could not connect to the primary server: timeout expired\n";

    private final ServerFiles files;
    private final Problems problems = new Problems();
    private final StreamingComplaint complaint;

    StreamingComplaintTest(@TempDir Path folder) throws IOException {
        files = new ServerFiles(Files.createDirectory(folder.resolve("data")), folder.resolve("state"));
        complaint = new StreamingComplaint(new ServerLog(files), problems, Duration.ZERO);
    }

    @BeforeEach
    void has_complained_before_this_standby_lost_its_stream() throws IOException {
        Files.createDirectories(files.logDirectory());
        Files.writeString(files.log(), LINE);
    }

    private static ServerObservation standby(boolean isStreaming) {
        return Observations.server(ServerProcess.IN_RECOVERY)
                .receiver(new ReceiverState(Optional.of(new NodeId("node-a")), isStreaming, isStreaming))
                .build();
    }

    private Optional<String> look(boolean isStreaming) {
        complaint.look(standby(isStreaming));
        return problems.remarks().cause().map(Remark::text);
    }

    @Test
    void what_the_receiver_says_again_and_again_is_told_until_it_streams_or_says_no_more() throws IOException {
        assertThat(look(false)).isEmpty();
        assertThat(look(false)).as("older log entries are ignored").isEmpty();

        Files.writeString(files.log(), LINE, StandardOpenOption.APPEND);
        assertThat(look(false)).contains("PostgreSQL says: could not connect to the primary server: timeout expired");
        assertThat(look(true)).isEmpty();

        assertThat(look(false)).isEmpty();
        Files.writeString(files.log(), LINE, StandardOpenOption.APPEND);
        assertThat(look(false)).isPresent();
        assertThat(look(false)).as("one interval later").isPresent();
        assertThat(look(false)).as("two intervals later").isEmpty();
    }

    @Test
    void a_log_that_cannot_be_read_is_the_complaint() throws IOException {
        assertThat(look(false)).isEmpty();
        Files.delete(files.log());
        Files.createDirectory(files.log());

        assertThat(look(false)).hasValueSatisfying(text -> assertThat(text).contains("log cannot be read"));
    }
}
