package io.quorate.client.check;

import io.quorate.client.check.Finding.Measurement;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.Style;
import io.quorate.client.output.TextTable;
import io.quorate.client.output.TextTable.Cell;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Formats the results of {@code clusterctl check}. */
public final class FindingText {
    private static final List<String> HEADINGS = List.of("NODE", "CHECK", "VERDICT", "WHY");

    private FindingText() {}

    /** Returns the results as a table. Each line ends with a line feed. */
    public static String table(List<Finding> findings, Style style) {
        TextTable table = new TextTable(HEADINGS, Set.of());
        for (Finding finding : findings) {
            Verdict verdict = finding.judgement().verdict();
            table.add(List.of(
                    new Cell(finding.node().orElse("-")),
                    new Cell(finding.check().word()),
                    new Cell(verdict.name(), emphasis(verdict, style)),
                    new Cell(finding.judgement().text())));
        }
        return table.render();
    }

    private static UnaryOperator<String> emphasis(Verdict verdict, Style style) {
        return switch (verdict) {
            case OK -> UnaryOperator.identity();
            case WARNING, UNKNOWN -> style::yellow;
            case CRITICAL -> style::red;
        };
    }

    /** Returns the results as a JSON array. */
    public static String json(List<Finding> findings) {
        return JsonText.of(json -> json.array(elements -> {
            for (Finding finding : findings) {
                elements.object(fields -> write(fields, finding));
            }
        }));
    }

    private static void write(JsonText json, Finding finding) throws IOException {
        json.text("node", finding.node());
        json.field("check", finding.check().word());
        json.field("verdict", finding.judgement().verdict().name().toLowerCase(Locale.ROOT));
        json.field("why", finding.judgement().text());
        json.array("figures", figures -> {
            for (Measurement figure : finding.judgement().measurements()) {
                figures.object(fields -> {
                    fields.text("name", Optional.of(figure.name()).filter(name -> !name.isEmpty()));
                    fields.field("value", figure.value());
                    fields.text(
                            "unit",
                            Optional.of(figure.thresholds().unit().symbol()).filter(symbol -> !symbol.isEmpty()));
                    fields.field("warning", figure.thresholds().warning());
                    fields.field("critical", figure.thresholds().critical());
                });
            }
        });
    }
}
