package io.quorate.agent.feature.backup.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.ProgramRun;
import org.junit.jupiter.api.Test;

class PgBackRestFailureTest {
    private static final String PROGRESS = """
            2026-12-29 01:21:11.442 P00   INFO: restore command begin 2.45: --archive-mode=off
            2026-12-29 01:21:14.526 P01 DETAIL: restore file /data/base/16387/17088 (102.4MB, 0.99%)
            """;

    @Test
    void a_killed_run_is_reported_without_its_progress_lines() {
        assertThat(PgBackRest.failure("restore", new ProgramRun(137, PROGRESS, false, true)))
                .isEqualTo("pgbackrest restore: exited with code 137");
    }

    @Test
    void other_output_is_kept() {
        assertThat(PgBackRest.failure("restore", new ProgramRun(134, PROGRESS + "out of memory\n", false, true)))
                .isEqualTo("pgbackrest restore: exited with code 134: out of memory");
    }
}
