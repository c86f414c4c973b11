package io.quorate.agent.postgres.datadir;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ServerError;
import io.quorate.agent.core.server.ServerLogConfig;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the reading, the rotation and the choice of the server log with files only. */
class ServerLogTest {
    private static final String OLD = "2026-01-01 [1] FATAL:  an error of the former server\n";
    private static final String CSV =
            "2026-01-01 10:00:00.000 UTC,,,77,,5f.4d,1,,2026-01-01 10:00:00 UTC,,0,FATAL,XX000,"
                    + "\"could not connect to the primary server: \"\"a,b\"\"\nsecond line\",\"a detail\",,,,,,,,\"\",\"walreceiver\",,0\n";
    private static final String JSON = "{\"pid\":77,\"error_severity\":\"FATAL\","
            + "\"message\":\"could not connect to the primary server: \\\"a,b\\\"\\nsecond line\",\"detail\":\"a detail\"}\n";

    private final Path root;
    private final Path file;
    private final ServerFiles files;
    private final ServerLogConfig config;
    private final ServerLog log;
    private final Problems problems = new Problems();

    ServerLogTest(@TempDir Path root) throws IOException {
        this.root = root;
        file = Files.writeString(root.resolve("main.log"), OLD);
        files = new ServerFiles(Files.createDirectory(root.resolve("data")), root.resolve("state"));
        config = ServerLogConfig.of(Optional.of(file.toString()), Optional.empty());
        log = new ServerLog(files, config);
    }

    private static void append(Path target, String text) throws IOException {
        Files.writeString(target, text, CREATE, APPEND);
    }

    private static void grow(Path target, long size) throws IOException {
        try (RandomAccessFile sparse = new RandomAccessFile(target.toFile(), "rw")) {
            sparse.setLength(size);
        }
    }

    @Test
    void earlier_lines_are_never_returned_however_large_the_file_is() throws IOException {
        grow(file, 5L << 30);
        append(file, OLD);
        ServerLog.Mark mark = log.mark();
        assertThat(log.describeTailSince(mark)).contains("has no new lines").doesNotContain("former");

        append(file, "new\n");

        assertThat(log.since(mark, 1000)).isEqualTo("new\n");
    }

    @Test
    void copytruncate_loses_no_line_even_if_the_file_grows_beyond_its_former_size() throws IOException {
        ServerLog.Mark mark = log.mark();
        append(file, "before\n");
        Files.copy(file, root.resolve("main.log.1"));
        grow(file, 0);
        append(file, "after\n".repeat(20));

        assertThat(log.since(mark, 1000)).isEqualTo("before\n" + "after\n".repeat(20));

        Files.writeString(root.resolve("main.log.1"), "a copy from last week\n".repeat(9));
        assertThat(log.since(mark, 1000)).isEqualTo("after\n".repeat(20));
    }

    @Test
    void a_renamed_file_is_followed() throws IOException {
        ServerLog.Mark mark = log.mark();
        Path renamed = Files.move(file, root.resolve("main.log-20260101"));
        append(renamed, "new\n");
        assertThat(log.since(mark, 1000)).isEqualTo("new\n");

        Files.createFile(file);
        assertThat(log.since(mark, 1000)).isEqualTo("new\n");
    }

    @Test
    void the_collector_file_of_an_earlier_start_does_not_hide_an_early_error() throws IOException {
        append(files.data().resolve("current_logfiles"), "stderr old.log\n");
        append(files.data().resolve("old.log"), OLD);
        ServerLog.Mark mark = log.mark();
        append(file, "FATAL:  configuration is wrong\n");

        assertThat(log.describeTailSince(mark)).endsWith("FATAL:  configuration is wrong");
    }

    @Test
    void errors_are_found_in_csvlog_and_jsonlog_between_incomplete_records() throws IOException {
        for (Map.Entry<String, String> format :
                Map.of("csvlog", CSV, "jsonlog", JSON).entrySet()) {
            Files.writeString(files.data().resolve("current_logfiles"), format.getKey() + " " + format.getKey() + "\n");
            ServerLog.Mark mark = log.mark();
            String record = format.getValue();
            append(files.data().resolve(format.getKey()), record.substring(40) + record + record.substring(0, 60));

            assertThat(ServerError.streamingError(log.since(mark, 1000)))
                    .contains("could not connect to the primary server: \"a,b\": a detail");
        }
    }

    @Test
    void damaged_records_never_cause_an_exception_or_hide_a_later_json_record() {
        Random random = new Random(42);
        for (int run = 0; run < 300; run++) {
            StringBuilder text = new StringBuilder(CSV + JSON + CSV);
            for (int change = 0; change < 8; change++) {
                text.setCharAt(random.nextInt(text.length()), "\",\n{}\\\0x".charAt(random.nextInt(8)));
            }
            String cut = text.substring(random.nextInt(text.length()));

            assertThat(StructuredLog.fromCsv(cut).lines()).allMatch(line -> line.matches("(?s)[\\[\t].*"));
            assertThat(StructuredLog.fromJson(cut + "\n" + JSON)).endsWith("[77] DETAIL:  a detail\n");
        }
    }

    @Test
    void a_configured_file_is_rotated_only_with_a_limit_and_the_own_file_always() throws IOException {
        Files.createDirectories(files.logDirectory());
        grow(file, 17 << 20);
        grow(files.log(), 17 << 20);

        new ServerOutput(files, config).maintain(problems);
        assertThat(file).hasSize(17 << 20);
        assertThat(files.log()).isEmptyFile();

        new ServerOutput(files, ServerLogConfig.of(Optional.of(file.toString()), Optional.of(1L << 20)))
                .maintain(problems);
        assertThat(file).isEmptyFile();
        assertThat(root.resolve("main.log.1")).isNotEmptyFile();
        assertThat(problems.all()).isEmpty();
    }

    @Test
    void a_start_falls_back_to_the_own_file_and_then_discards_the_output() throws IOException {
        ServerOutput output = new ServerOutput(files, config);
        Files.delete(file);
        assertThat(output.open(false).file()).isEqualTo(file);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .endsWith("---");

        Files.delete(file);
        Files.createDirectory(file);
        assertThat(output.open(false).file()).isEqualTo(files.log());
        output.maintain(problems);
        assertThat(problems.all()).singleElement().asString().contains(file + ": it is not a regular file");

        Files.delete(files.log());
        Files.createDirectory(files.log());
        assertThat(output.open(false).file()).isEqualTo(Path.of("/dev/null"));
    }

    @Test
    void the_journal_is_used_only_if_it_works_and_the_agent_does_not_need_the_messages() {
        ServerLogConfig journal = ServerLogConfig.of(Optional.of("journal"), Optional.empty());

        assertThat(new ServerOutput(files, journal, "true").open(false).prefix())
                .contains("--identifier=postgres");
        assertThat(new ServerOutput(files, journal, "true").open(true).prefix()).isEmpty();
        for (String broken : List.of("false", root.resolve("missing").toString())) {
            assertThat(new ServerOutput(files, journal, broken).open(false))
                    .isEqualTo(new ServerOutput.Destination(List.of(), files.log()));
        }
    }

    @Test
    void the_file_of_a_debian_server_is_found_and_adoption_warns_only_if_it_moves() throws IOException {
        assertThat(FormerServerLog.find(files.data())).isEmpty();
        Path cluster = Files.createDirectories(root.resolve("etc/17/main"));
        Files.createFile(cluster.resolve("start.conf"));
        append(
                files.data().resolve("postmaster.opts"),
                "postgres \"-c\" \"config_file=" + cluster + "/postgresql.conf\"\n");
        assertThat(FormerServerLog.find(files.data())).contains("/var/log/postgresql/postgresql-17-main.log");

        Files.createSymbolicLink(cluster.resolve("log"), file);
        assertThat(FormerServerLog.find(files.data())).contains(file.toString());
        assertThat(FormerServerLog.adoptionWarnings(files, config, Map.of())).isEmpty();
        assertThat(FormerServerLog.adoptionWarnings(files, ServerLogConfig.DEFAULT, Map.of()))
                .singleElement()
                .asString()
                .endsWith("to keep it, set postgres.log to " + file);
        assertThat(FormerServerLog.adoptionWarnings(files, config, Map.of("logging_collector", "on")))
                .singleElement()
                .asString()
                .contains("pg_rewind replaces");
    }

    @Test
    void a_tail_has_no_secret_even_if_it_begins_within_an_entry() throws IOException {
        for (int count : new int[] {1, 500, 10_000}) {
            ServerLog.Mark mark = log.mark();
            append(file, "DETAIL:  The failed archive command was: " + "zq7 ".repeat(count) + "\n" + OLD);
            assertThat(log.describeTailSince(mark)).contains("former").doesNotContain("zq7");
        }
    }
}
