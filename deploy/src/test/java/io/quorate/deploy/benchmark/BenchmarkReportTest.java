package io.quorate.deploy.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class BenchmarkReportTest {
    private final BenchmarkReport report = new BenchmarkReport();

    @Test
    void reports_the_median_and_range_as_a_table_and_as_json() throws IOException {
        report.condition("processors", "2");
        for (int millis : List.of(900, 300, 500, 400)) {
            report.add("pause", Duration.ofMillis(millis));
        }
        report.add("idle", "%", 1.26);

        assertThat(report.table())
                .startsWith("processors: 2\n")
                .endsWith("| pause | ms | 450 | 300 | 900 | 4 |\n| idle | % | 1.3 | 1.3 | 1.3 | 1 |\n");
        JsonNode pause =
                new ObjectMapper().readTree(report.json()).path("figures").path(0);
        assertThat(pause.path("median").asDouble()).isEqualTo(450);
        assertThat(pause.path("samples")).hasSize(4);
    }

    @Test
    void a_comparison_has_both_medians_their_ratio_and_the_range_of_the_pairs() throws IOException {
        report.compare("pause", "ms", 100, 1000);
        report.compare("pause", "ms", 300, 400);
        report.compare("pause", "ms", 900, 600);

        assertThat(report.table()).endsWith("| pause | ms | 300 | 600 | 0.50 | 0.10 to 1.50 | 3 |\n");
        JsonNode pause =
                new ObjectMapper().readTree(report.json()).path("figures").path(0);
        assertThat(pause.path("quorate")).hasToString("[100.0,300.0,900.0]");
        assertThat(pause.path("patroni")).hasToString("[1000.0,400.0,600.0]");
    }
}
