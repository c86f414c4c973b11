package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class RetainedDataReportTest {
    private static final Path OLD = Path.of("/wal/pg");

    @Test
    void never_advises_removing_a_directory_that_contains_one_in_use() {
        Path inside = OLD.resolve("pg.cloned-20261222T030000.000Z");

        assertThat(RetainedDataReport.describeExcluding(OLD, List.of(inside)))
                .isEqualTo(OLD + " except " + inside + ", which is in use");
        assertThat(RetainedDataReport.describeExcluding(
                        OLD, List.of(OLD.resolveSibling("pg.cloned-20261222T030000.000Z"))))
                .isEqualTo("/wal/pg");
    }
}
