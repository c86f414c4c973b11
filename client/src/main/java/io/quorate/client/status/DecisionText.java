package io.quorate.client.status;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.Style;
import io.quorate.client.output.TextTable;
import io.quorate.client.output.TextTable.Cell;
import io.quorate.common.EventCode;
import io.quorate.proto.v1.LoggedDecision;
import io.quorate.proto.v1.NumberedDecision;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;

/**
 * Formats decisions from the event log: one per line for {@code clusterctl events}, and with their facts for
 * {@code clusterctl explain}.
 *
 * @param clock formats a time given in milliseconds since the Unix epoch
 */
public record DecisionText(Style style, LongFunction<String> clock) {
    private static final List<String> HEADINGS = List.of("NO", "TIME", "NODE", "EPOCH", "RULE", "WHAT");
    private static final String NOTHING = "no events have been recorded yet\n";

    /** Returns the decisions as a table with headings. Each line ends with a line feed. */
    public String table(List<NumberedDecision> decisions) {
        if (decisions.isEmpty()) {
            return NOTHING;
        }
        TextTable table = new TextTable(HEADINGS, Set.of("NO", "EPOCH"));
        decisions.forEach(decision -> table.add(row(decision)));
        return table.render();
    }

    /** Returns the table rows without headings, for events that are printed later. */
    public String lines(List<NumberedDecision> decisions) {
        String table = table(decisions);
        return table.substring(table.indexOf('\n') + 1);
    }

    private List<Cell> row(NumberedDecision numbered) {
        LoggedDecision decision = numbered.getDecision();
        return List.of(
                new Cell(Long.toString(numbered.getNumber())),
                new Cell(time(decision)),
                new Cell(decision.getNode()),
                new Cell(Long.toString(decision.getEpoch())),
                new Cell(decision.getRule().isEmpty() ? "-" : decision.getRule()),
                new Cell(what(decision)));
    }

    /** Returns each decision followed by the facts that it was based on. */
    public String withFacts(List<NumberedDecision> decisions) {
        if (decisions.isEmpty()) {
            return NOTHING;
        }
        StringBuilder text = new StringBuilder();
        for (NumberedDecision numbered : decisions) {
            LoggedDecision decision = numbered.getDecision();
            String rule = decision.getRule().isEmpty() ? "" : " (" + decision.getRule() + ")";
            text.append(numbered.getNumber())
                    .append("  ")
                    .append(time(decision))
                    .append("  ")
                    .append(style.bold(decision.getNode()))
                    .append(": ")
                    .append(what(decision))
                    .append(rule)
                    .append('\n');
            EventCode.withoutCode(decision.getFactsList())
                    .forEach(fact -> text.append("      ").append(fact).append('\n'));
        }
        return text.toString();
    }

    private String time(LoggedDecision decision) {
        return clock.apply(decision.getToldAtMs());
    }

    private static String what(LoggedDecision decision) {
        return decision.getWhat()
                + (decision.getRequestedBy().isEmpty() ? "" : ", requested by " + decision.getRequestedBy());
    }

    /** Returns the decisions as a JSON array. */
    public String json(List<NumberedDecision> decisions) {
        return JsonText.of(json -> json.array(array -> {
            for (NumberedDecision decision : decisions) {
                array.object(fields -> write(fields, decision));
            }
        }));
    }

    private void write(JsonText json, NumberedDecision numbered) throws IOException {
        LoggedDecision decision = numbered.getDecision();
        json.field("number", numbered.getNumber());
        json.field("time", time(decision));
        json.field("node", decision.getNode());
        json.field("epoch", decision.getEpoch());
        json.field("rule", DisplayNames.orNull(decision.getRule()));
        boolean hasCode =
                decision.getRule().isEmpty() && decision.getRequestedBy().isEmpty();
        json.field("code", hasCode ? EventCode.idOf(decision.getWhat(), decision.getFactsList()) : null);
        json.field("what", decision.getWhat());
        json.texts("facts", EventCode.withoutCode(decision.getFactsList()));
        json.field("requested_by", DisplayNames.orNull(decision.getRequestedBy()));
    }
}
