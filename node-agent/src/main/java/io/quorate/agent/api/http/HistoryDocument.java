package io.quorate.agent.api.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;

/**
 * Lists the promotions in the format of Patroni's {@code /history}: the previous timeline, the switch LSN, the reason,
 * the time and the new primary. The time is null, because promotions are recorded without one.
 */
final class HistoryDocument {
    private HistoryDocument() {}

    static String of(NodeSnapshot snapshot) {
        ArrayNode json = JsonNodeFactory.instance.arrayNode();
        snapshot.state()
                .history()
                .forEach(promotion -> json.addArray()
                        .add(promotion.parentTimeline().number())
                        .add(promotion.forkLsn().value())
                        .add(promotion.reason())
                        .addNull()
                        .add(promotion.holder().name()));
        return json.toString();
    }
}
