package io.quorate.agent.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerErrorTest {
    private static final String PREFIX = "2026-12-22 02:00:00.123 UTC [4711] ";

    @Test
    void a_failed_start_is_explained_by_the_last_relevant_fatal_message() {
        String log = PREFIX + "LOG:  starting PostgreSQL 15.18\n"
                + PREFIX + "FATAL:  recovery aborted because of insufficient parameter settings\n"
                + PREFIX
                + "DETAIL:  max_connections = 10 is a lower setting than on the primary server, where its value was 100.\n"
                + PREFIX + "HINT:  You can restart the server after making the necessary configuration changes.\n"
                + PREFIX + "FATAL:  the database system is starting up\n"
                + PREFIX + "LOG:  startup process (PID 12) exited with exit code 1\n";

        assertThat(ServerError.startupError(log))
                .contains("recovery aborted because of insufficient parameter settings: max_connections = 10 is a lower"
                        + " setting than on the primary server, where its value was 100.");
        assertThat(ServerError.startupError(PREFIX + "LOG:  database system is ready"))
                .isEmpty();
    }

    @Test
    void an_invalid_parameter_is_reported_by_name() {
        String line = "unrecognized configuration parameter \"work_memm\" in file \"/s/postgresql.user.conf\" line 3";
        String reason =
                "start: PostgreSQL exited during startup; the server log (/s/postgresql.log) ends with: " + PREFIX
                        + "LOG:  " + line + " | " + PREFIX
                        + "FATAL:  configuration file \"/s/postgresql.user.conf\" contains errors";

        assertThat(ServerError.brief(reason)).isEqualTo("PostgreSQL reports: " + line);
    }

    @Test
    void a_streaming_failure_is_explained_by_the_wal_receivers_message() {
        String log = PREFIX
                + "FATAL:  could not receive data from WAL stream: ERROR:  requested WAL segment 000000010000000000000003 has already been removed\n"
                + PREFIX + "ERROR:  relation \"orders\" does not exist at character 15\n"
                + PREFIX + "STATEMENT:  SELECT * FROM orders\n\tFATAL:  could not connect to the primary server\n";

        assertThat(ServerError.streamingError(log))
                .contains("could not receive data from WAL stream: ERROR:  requested WAL segment"
                        + " 000000010000000000000003 has already been removed");
    }

    @Test
    void a_full_disk_is_reported_as_the_cause_of_a_streaming_failure() {
        String log = PREFIX + "LOG:  started streaming WAL from primary at 0/1D000000 on timeline 24\n" + PREFIX
                + "FATAL:  could not write to file \"pg_wal/xlogtemp.22137\": No space left on device\n";

        assertThat(ServerError.streamingError(log))
                .contains("could not write to file \"pg_wal/xlogtemp\": No space left on device");
    }

    @Test
    void a_failed_promotion_is_explained_by_the_message_of_the_startup_process() {
        String log = PREFIX + "LOG:  received promote request\n"
                + PREFIX + "FATAL:  could not write to file \"pg_wal/xlogtemp.4711\": No space left on device\n"
                + "2026-12-22 02:00:00.140 UTC [4712] FATAL:  role \"unknown\" does not exist\n"
                + "2026-12-22 02:00:00.150 UTC [1] LOG:  startup process (PID 4711) exited with exit code 1\n"
                + "2026-12-22 02:00:00.160 UTC [4713] FATAL:  the database system is in recovery mode\n";
        String message = "could not write to file \"pg_wal/xlogtemp\": No space left on device";

        assertThat(ServerError.promotionError(log)).contains(message);
        assertThat(ServerError.promotionError(
                        log.replaceAll("(?m)^.*?(?=[A-Z]+:  )", "").replaceAll("(?m)^.*role.*\n", "")))
                .as("without log_line_prefix")
                .contains(message);
        assertThat(ServerError.promotionError(PREFIX + "FATAL:  terminating connection due to administrator command"))
                .as("terminated by an administrator")
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            permission denied for database postgres | permission denied for database postgres
            app@shop ERROR:  no\u001b[31m red       | PostgreSQL reports: no [31m red
            TIPP:  nichts                           | TIPP:  nichts
            """)
    void other_reasons_are_unchanged_except_for_control_characters(String reason, String brief) {
        assertThat(ServerError.brief(reason)).isEqualTo(brief);
    }

    @Test
    void a_long_reason_is_truncated_at_a_character_boundary() {
        assertThat(ServerError.brief("\uD83D\uDE00".repeat(600)))
                .endsWith("\uDE00...")
                .hasSize(1003);
    }

    @Test
    void a_command_with_a_pipe_is_masked_before_the_log_is_split() {
        assertThat(
                        ServerError.promotionError(
                                "[7] FATAL:  recovery_end_command \"notify zq7 | b\": command not found\nLOG:  startup process (PID 7) exited"))
                .contains("recovery_end_command (hidden): command not found");
    }
}
