package io.quorate.agent.api.http;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Collects gauges with one value each, and writes them in the Prometheus text format. */
final class Gauges {
    static final String TYPE = PrometheusTextFormatWriter.CONTENT_TYPE;

    private final List<MetricSnapshot> all = new ArrayList<>();

    void add(Labels labels, String name, String help, Number value) {
        GaugeDataPointSnapshot point = GaugeDataPointSnapshot.builder()
                .value(value.doubleValue())
                .labels(labels)
                .build();
        all.add(GaugeSnapshot.builder().name(name).help(help).dataPoint(point).build());
    }

    void add(Labels labels, String name, String help, boolean value) {
        add(labels, name, help, value ? 1 : 0);
    }

    /** Adds a gauge, or omits it if its value is unknown. */
    void add(Labels labels, String name, String help, Optional<? extends Number> value) {
        value.ifPresent(known -> add(labels, name, help, known));
    }

    /** Adds a gauge with the value 1 for each set of labels. Without any, the gauge is left out. */
    void addFlags(List<Labels> series, String name, String help) {
        addAll(series.stream().distinct().collect(Collectors.toMap(labels -> labels, labels -> 1.0)), name, help);
    }

    /** Adds a gauge with one series for each entry, unless there is none. */
    void addAll(Map<Labels, Double> series, String name, String help) {
        if (!series.isEmpty()) {
            GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
            series.forEach((labels, value) -> gauge.dataPoint(
                    GaugeDataPointSnapshot.builder().value(value).labels(labels).build()));
            all.add(gauge.build());
        }
    }

    String text() {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try {
            PrometheusTextFormatWriter.create().write(text, new MetricSnapshots(all));
        } catch (IOException e) {
            throw new UncheckedIOException("could not write the metrics to a memory buffer", e);
        }
        return text.toString(StandardCharsets.UTF_8);
    }
}
