package io.quorate.client.check;

import io.quorate.client.check.Finding.Figure;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The one line that a monitoring system reads, with performance data behind a bar, as the development guidelines of the Monitoring
 * Plugins want it (sections "Plugin Output" and "Performance data").
 */
public final class PluginLine {
    private static final String SERVICE = "QUORATE";

    private PluginLine() {}

    /** Ended by a line feed. What is not well comes first, the worst before the others. */
    public static String of(List<Finding> findings) {
        Verdict verdict = Verdict.worst(
                findings.stream().map(finding -> finding.judgement().verdict()).toList());
        List<Finding> told = findings.stream()
                .filter(finding -> finding.judgement().verdict() != Verdict.OK || findings.size() == 1)
                .sorted(Comparator.comparing(
                                (Finding finding) -> finding.judgement().verdict())
                        .reversed())
                .toList();
        String text = told.isEmpty() ? findings.size() + " checks" : sentences(told);
        String figures = findings.stream()
                .flatMap(finding -> finding.judgement().figures().stream().map(figure -> data(finding, figure)))
                .collect(Collectors.joining(" "));
        return line(verdict, text, figures);
    }

    /** When there was nothing to check with. */
    public static String of(Verdict verdict, String text) {
        return line(verdict, text, "");
    }

    private static String line(Verdict verdict, String text, String figures) {
        // A bar or a line's end in a message would end the text.
        String clean = text.replaceAll("\\s+", " ").replace('|', '/');
        return SERVICE + " " + verdict.name() + ": " + clean + (figures.isEmpty() ? "" : " | " + figures) + "\n";
    }

    private record Reason(Optional<String> node, String text) {}

    /** What has one reason is told once: all checks of a node whose agent is gone. */
    private static String sentences(List<Finding> findings) {
        Map<Reason, String> checksByReason = new LinkedHashMap<>();
        for (Finding finding : findings) {
            Reason reason = new Reason(finding.node(), finding.judgement().text());
            String first = finding.node().map(name -> name + " ").orElse("");
            checksByReason.merge(
                    reason,
                    first + finding.check().word(),
                    (checks, more) -> checks + ", " + finding.check().word());
        }
        return checksByReason.entrySet().stream()
                .map(each -> each.getValue() + ": " + each.getKey().text())
                .collect(Collectors.joining("; "));
    }

    private static String data(Finding finding, Figure figure) {
        String label = finding.node().map(name -> name + "_").orElse("")
                + finding.check().word()
                + (figure.name().isEmpty() ? "" : "_" + figure.name());
        Thresholds thresholds = figure.thresholds();
        // "20:" is the range from 20 up, "20" that from 0 to 20; outside of it there is an alarm.
        String range = thresholds.isLeast() ? ":" : "";
        return label + "=" + figure.value() + thresholds.unit().symbol() + ";" + thresholds.warning() + range + ";"
                + thresholds.critical() + range;
    }
}
