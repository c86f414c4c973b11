package io.quorate.agent.postgres.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.datadir.OperationFailed;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DataUnusableTest {
    private static final String GAVE_UP = " | LOG:  aborting startup due to startup process failure";

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "FATAL:  incorrect checksum in control file; false; true",
                "PANIC:  could not read file \"global/pg_control\": read 0 of 8192; false; true",
                "could not parse the output of pg_controldata: invalid value \"0\" for timeline; false; true",
                "PANIC:  could not locate a valid checkpoint record; true; true",
                "FATAL:  could not access status of transaction 731; true; true",
                "PANIC:  could not write to file \"pg_wal/000000010000000000000002\": No space left on device; true; false",
                "LOG:  startup process (PID 731) was terminated by signal 9: Killed; true; false",
                "FATAL:  required WAL directory \"pg_wal\" does not exist; true; false",
                "FATAL:  recovery aborted because of insufficient parameter settings; true; false",
                "FATAL:  hot standby is not possible because max_connections = 9 is a lower setting than on the; true; false",
                "FATAL:  could not create any TCP/IP sockets; false; false",
                "FATAL:  configuration file \"postgresql.conf\" contains errors; false; false",
            })
    void only_failures_caused_by_the_data_count(String line, boolean isRecovery, boolean isForData) {
        String logged = line + (isRecovery ? GAVE_UP : "");

        OperationFailed failure = DataUnusable.classify("ended", logged);

        assertThat(failure instanceof DataUnusable).isEqualTo(isForData);
        assertThat(failure).hasMessage("ended");
    }
}
