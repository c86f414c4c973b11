package io.quorate.client.check;

import io.quorate.client.check.Finding.Measurement;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Formats the single output line for a monitoring system, with performance data after a vertical bar, as the Monitoring
 * Plugins development guidelines specify (sections "Plugin Output" and "Performance data").
 */
public final class PluginLine {
    private static final String SERVICE = "QUORATE";

    private PluginLine() {}

    /**
     * Returns the line for the given results, ending with a line feed. Checks that are not OK are listed, worst first.
     */
    public static String of(List<Finding> findings) {
        Verdict verdict = Verdict.worst(
                findings.stream().map(finding -> finding.judgement().verdict()).toList());
        List<Finding> listed = findings.stream()
                .filter(finding -> finding.judgement().verdict() != Verdict.OK || findings.size() == 1)
                .sorted(Comparator.comparing(
                                (Finding finding) -> finding.judgement().verdict())
                        .reversed())
                .toList();
        String text = listed.isEmpty() ? findings.size() + " checks" : summary(listed);
        String figures = findings.stream()
                .flatMap(finding -> finding.judgement().measurements().stream().map(figure -> data(finding, figure)))
                .collect(Collectors.joining(" "));
        return line(verdict, text, figures);
    }

    /** Returns the line for a failure that prevented the checks from running. */
    public static String of(Verdict verdict, String text) {
        return line(verdict, text, "");
    }

    private static String line(Verdict verdict, String text, String figures) {
        // A vertical bar or a line break in the message would end the text part.
        String clean = text.replaceAll("\\s+", " ").replace('|', '/');
        return SERVICE + " " + verdict.name() + ": " + clean + (figures.isEmpty() ? "" : " | " + figures) + "\n";
    }

    private record Reason(Optional<String> node, String text) {}

    /**
     * Joins the results into one text. Checks of a node that have the same message are grouped, such as all checks of a
     * node whose agent is down.
     */
    private static String summary(List<Finding> findings) {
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

    private static String data(Finding finding, Measurement figure) {
        String label = finding.node().map(name -> name + "_").orElse("")
                + finding.check().word()
                + (figure.name().isEmpty() ? "" : "_" + figure.name());
        Thresholds thresholds = figure.thresholds();
        // The range "20:" means 20 or more, and "20" means 0 to 20. A value outside the range raises an alert.
        String range = thresholds.isLowerBound() ? ":" : "";
        return label + "=" + figure.value() + thresholds.unit().symbol() + ";" + thresholds.warning() + range + ";"
                + thresholds.critical() + range;
    }
}
