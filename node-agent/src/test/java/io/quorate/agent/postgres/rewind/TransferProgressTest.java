package io.quorate.agent.postgres.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ServerError;
import io.quorate.agent.os.ProgramRun;
import io.quorate.consensus.model.NodeId;
import org.junit.jupiter.api.Test;

class TransferProgressTest {
    private static final String START =
            "pg_rewind: reading source file list\n".repeat(20) + "    0/52000 kB (0%) copied\n";

    @Test
    void an_error_that_the_server_sent_belongs_to_the_source() {
        assertThat(status("""
                        pg_rewind: error: unexpected result while fetching remote files: FEHLER:  could not open file "x"
                        CONTEXT:  unnamed portal
                        """))
                .isEqualTo("pg_rewind exited with code 1 after an error on n2: could not open file \"x\"");
    }

    @Test
    void any_other_error_belongs_to_this_node_and_a_consequence_does_not_hide_it() {
        assertThat(status("""
                        pg_rewind: error: could not open file "pg_wal/x": Permission denied
                        pg_rewind: fatal: could not find previous WAL record at 0/3
                        """))
                .isEqualTo("pg_rewind exited with code 1 after an error on n1: could not open file \"pg_wal/x\":"
                        + " Permission denied; could not find previous WAL record at 0/3");
    }

    @Test
    void the_last_line_stands_in_for_a_missing_error() {
        assertThat(status("")).isEqualTo("pg_rewind exited with code 1: pg_rewind: reading source file list");
    }

    private static String status(String end) {
        ProgramRun run = new ProgramRun(1, START + end, false, true);
        return ServerError.brief(TransferProgress.failure("pg_rewind", run, new NodeId("n1"), new NodeId("n2")));
    }
}
