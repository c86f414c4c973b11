package io.quorate.deploy.cluster;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Collects the samples of each benchmark measurement and reports their median and range. */
final class BenchmarkReport {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Map<String, String> conditions = new LinkedHashMap<>();
    private final Map<Name, List<Double>> samples = new LinkedHashMap<>();

    private record Name(String figure, String unit) {}

    void condition(String name, String value) {
        conditions.put(name, value);
    }

    void add(String figure, Duration sample) {
        add(figure, "ms", (double) sample.toMillis());
    }

    void add(String figure, String unit, double sample) {
        samples.computeIfAbsent(new Name(figure, unit), name -> new ArrayList<>())
                .add(sample);
    }

    String table() {
        StringBuilder text = new StringBuilder();
        conditions.forEach((name, value) -> text.append(name + ": " + value + "\n"));
        text.append("\n| figure | unit | median | least | most | samples |\n|---|---|---|---|---|---|\n");
        samples.forEach((name, values) -> text.append(String.join(
                " | ",
                "| " + name.figure(),
                name.unit(),
                rounded(PairedMeasurements.median(values)),
                rounded(Collections.min(values)),
                rounded(Collections.max(values)),
                values.size() + " |\n")));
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
        return all.toPrettyString() + "\n";
    }

    private static String rounded(double value) {
        return String.format(Locale.ROOT, Math.abs(value) < 10 ? "%.1f" : "%.0f", value);
    }
}
