package io.quorate.deploy.benchmark;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.deploy.harness.PairedMeasurements;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Collects the samples of each benchmark measurement and reports their median and range. */
public final class BenchmarkReport {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Map<String, String> conditions = new LinkedHashMap<>();
    private final Map<Name, List<Double>> samples = new LinkedHashMap<>();
    private final Map<Name, PairedMeasurements> comparisons = new LinkedHashMap<>();

    private record Name(String figure, String unit) {}

    void condition(String name, String value) {
        conditions.put(name, value);
    }

    public void add(String figure, Duration sample) {
        add(figure, "ms", (double) sample.toMillis());
    }

    public void add(String figure, String unit, double sample) {
        samples.computeIfAbsent(new Name(figure, unit), name -> new ArrayList<>())
                .add(sample);
    }

    void compare(String figure, String unit, double quorate, double patroni) {
        comparisons
                .computeIfAbsent(new Name(figure, unit), name -> new PairedMeasurements())
                .add(quorate, patroni);
    }

    /** Writes the samples collected so far to {@code name.md} and {@code name.json}. */
    public void write(Path directory, String name) throws IOException {
        Files.createDirectories(directory);
        Files.writeString(directory.resolve(name + ".md"), table());
        Files.writeString(directory.resolve(name + ".json"), json());
    }

    String table() {
        StringBuilder text = new StringBuilder();
        conditions.forEach((name, value) -> text.append(name + ": " + value + "\n"));
        if (!samples.isEmpty()) {
            text.append("\n| figure | unit | median | least | most | samples |\n|---|---|---|---|---|---|\n");
        }
        samples.forEach((name, values) -> text.append(String.join(
                " | ",
                "| " + name.figure(),
                name.unit(),
                rounded(PairedMeasurements.median(values)),
                rounded(Collections.min(values)),
                rounded(Collections.max(values)),
                values.size() + " |\n")));
        if (!comparisons.isEmpty()) {
            text.append("\n| figure | unit | Quorate | Patroni + etcd | ratio | ratios of the pairs | pairs |\n")
                    .append("|---|---|---|---|---|---|---|\n");
        }
        comparisons.forEach((name, pairs) -> text.append(String.format(
                Locale.ROOT,
                "| %s | %s | %s | %s | %.2f | %.2f to %.2f | %d |\n",
                name.figure(),
                name.unit(),
                rounded(pairs.medianWith()),
                rounded(pairs.medianWithout()),
                pairs.ratio(),
                pairs.pairRatios().getMin(),
                pairs.pairRatios().getMax(),
                pairs.pairRatios().getCount())));
        return text.toString();
    }

    String json() {
        ObjectNode all = JSON.createObjectNode();
        all.set("conditions", JSON.valueToTree(conditions));
        ArrayNode figures = all.putArray("figures");
        samples.forEach((name, values) -> figures.addObject()
                .put("figure", name.figure())
                .put("unit", name.unit())
                .put("median", PairedMeasurements.median(values))
                .set("samples", JSON.valueToTree(values)));
        comparisons.forEach((name, pairs) -> figures.addObject()
                .put("figure", name.figure())
                .put("unit", name.unit())
                .put("ratio", pairs.ratio())
                .putPOJO("quorate", pairs.samplesWith())
                .putPOJO("patroni", pairs.samplesWithout()));
        return all.toPrettyString() + "\n";
    }

    private static String rounded(double value) {
        return String.format(Locale.ROOT, Math.abs(value) < 10 ? "%.1f" : "%.0f", value);
    }
}
