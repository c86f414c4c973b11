package io.quorate.deploy.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.LocalCluster;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Scrapes {@code /metrics} of all agents of a cluster once per second and keeps the samples for promtool. */
final class Scrapes implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final List<Map<String, String>> seconds = new CopyOnWriteArrayList<>();
    private final LocalCluster cluster;
    private final Future<?> scraping;

    Scrapes(LocalCluster cluster) {
        this.cluster = cluster;
        this.scraping = thread.scheduleAtFixedRate(this::scrape, 0, 1, TimeUnit.SECONDS);
    }

    private void scrape() {
        Map<String, String> values = new HashMap<>();
        for (String node : cluster.names()) {
            metrics(node).lines().filter(line -> line.startsWith("quorate_")).forEach(line -> {
                int space = line.lastIndexOf(' ');
                values.put(line.substring(0, space), new BigDecimal(line.substring(space + 1)).toPlainString());
            });
        }
        seconds.add(values);
    }

    /** Returns the metrics of a node. As in Prometheus, an agent that does not respond yields no samples. */
    private String metrics(String node) {
        URI uri = URI.create("http://127.0.0.1:" + cluster.httpPort(node) + "/metrics");
        try {
            return http.send(HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofString())
                    .body();
        } catch (IOException down) {
            return "";
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            return "";
        }
    }

    /** Waits for the given number of further scrapes and returns the index, in seconds, of the last one. */
    int after(int more) {
        int wanted = seconds.size() + more;
        cluster.awaitThat(more + " more scrapes", Duration.ofSeconds(3L * more + 30), () -> {
            assertThat(scraping).isNotDone();
            return seconds.size() >= wanted;
        });
        return wanted - 1;
    }

    /** Returns the values of each series in the notation of promtool's unit tests. */
    Map<String, String> series() {
        List<Map<String, String>> all = List.copyOf(seconds);
        Map<String, String> series = new TreeMap<>();
        all.stream()
                .flatMap(values -> values.keySet().stream())
                .distinct()
                .forEach(name -> series.put(
                        name,
                        all.stream()
                                .map(values -> values.getOrDefault(name, "stale"))
                                .collect(Collectors.joining(" "))));
        return series;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
