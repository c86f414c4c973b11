package io.quorate.deploy.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.PairedMeasurements;
import io.quorate.deploy.harness.Waiting;
import io.quorate.deploy.page.Browser;
import io.quorate.deploy.page.Loading;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measures and prints the cost of the status page, both for the primary's agent and for the browser. */
@Tag("slow")
@Tag("benchmark")
@Requires(tools = "chromium")
class PageCostIT {
    private static final int PAGES = 10;
    private static final int PAIRS = 5;
    private static final int LOADS = 9;
    private static final Duration WARM_UP = Duration.ofSeconds(40);
    private static final Duration TURN = Duration.ofSeconds(20);
    private static final String REQUEST_COUNT = "return performance.getEntriesByType('resource').length";

    @TempDir
    Path directory;

    @Test
    void the_page_is_small_and_quick_and_ten_of_them_take_less_than_a_hundredth_of_a_processor() throws IOException {
        try (LocalCluster cluster = LocalCluster.create(ClusterShape.ofData(3));
                Browser browser = Browser.start(directory)) {
            String primary =
                    cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT).primary().orElseThrow();
            String page = cluster.page(primary);
            List<Double> millis = new ArrayList<>();
            for (int load = 0; load < LOADS; load++) {
                browser.open(page);
                browser.awaitText("#hour", "Lease renewal time");
                browser.awaitText("#list", "primary");
                millis.add(browser.run(Loading.MILLIS).asDouble());
            }
            int bytes = browser.run(Loading.BYTES).asInt();
            System.out.printf("the page: %d bytes; loaded in ms: %s%n", bytes, rounded(millis));

            long pid = Long.parseLong(
                    Files.readString(cluster.node(primary).resolve("agent.pid")).strip());
            List<Double> more = costOfPages(
                    browser,
                    page,
                    cluster.page(cluster.dataNamesExcept(primary).get(0)),
                    ProcessHandle.of(pid).orElseThrow());

            assertThat(bytes).isLessThan(100_000);
            assertThat(PairedMeasurements.median(millis)).as("ms to load").isLessThan(300);
            assertThat(PairedMeasurements.median(more))
                    .as("additional CPU percentage")
                    .isLessThan(1);
        }
    }

    /**
     * Measures the agent's additional CPU usage with open pages. Measurements with and without pages alternate, as does
     * their order, because a recently started agent needs less CPU each minute. In the baseline, the browser shows
     * another node's page, because a browser that shares the CPUs slows down every program.
     */
    private static List<Double> costOfPages(Browser browser, String page, String otherPage, ProcessHandle agent) {
        for (int window = 1; window < PAGES; window++) {
            browser.openWindow();
        }
        percentWhileOpen(browser, page, agent, WARM_UP);
        List<Double> more = new ArrayList<>();
        for (int pair = 0; pair < PAIRS; pair++) {
            boolean isWithFirst = pair % 2 == 0;
            double first = percentWhileOpen(browser, isWithFirst ? page : otherPage, agent, TURN);
            double second = percentWhileOpen(browser, isWithFirst ? otherPage : page, agent, TURN);
            double with = isWithFirst ? first : second;
            double without = isWithFirst ? second : first;
            System.out.printf("the agent: %.2f %% of a processor with ten pages, %.2f %% without%n", with, without);
            more.add(with - without);
        }
        return more;
    }

    private static double percentWhileOpen(Browser browser, String page, ProcessHandle agent, Duration time) {
        browser.inEachWindow("location.href = '" + page + "'");
        double percent = percent(agent, time);
        assertThat(browser.inEachWindow(REQUEST_COUNT))
                .hasSize(PAGES)
                .allMatch(requests -> requests.asInt() > time.toSeconds() * 0.4, "has kept polling");
        return percent;
    }

    private static double percent(ProcessHandle agent, Duration time) {
        long start = System.nanoTime();
        Duration before = agent.info().totalCpuDuration().orElseThrow();
        Waiting.until("time passes", time.multipliedBy(2), () -> System.nanoTime() - start >= time.toNanos(), () -> "");
        Duration used = agent.info().totalCpuDuration().orElseThrow().minus(before);
        return 100.0 * used.toNanos() / (System.nanoTime() - start);
    }

    private static List<Long> rounded(List<Double> values) {
        return values.stream().map(Math::round).toList();
    }
}
