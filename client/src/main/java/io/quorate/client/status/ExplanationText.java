package io.quorate.client.status;

import io.quorate.client.output.JsonText;
import io.quorate.proto.v1.NodeExplanation;

/**
 * Formats the output of {@code clusterctl explain why-not}, which says whether a node would become the next primary.
 */
public final class ExplanationText {
    private ExplanationText() {}

    /** Returns the explanation as text. Each line ends with a line feed. */
    public static String text(NodeExplanation explanation) {
        StringBuilder text = new StringBuilder(explanation.getNode())
                .append(explanation.getWouldBeChosen() ? " would" : " would not")
                .append(" be promoted if the primary failed now:\n");
        explanation
                .getReasonsList()
                .forEach(reason -> text.append("  ").append(reason).append('\n'));
        return text.toString();
    }

    public static String json(NodeExplanation explanation) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("node", explanation.getNode());
            fields.field("would_be_chosen", explanation.getWouldBeChosen());
            fields.texts("reasons", explanation.getReasonsList());
        }));
    }
}
