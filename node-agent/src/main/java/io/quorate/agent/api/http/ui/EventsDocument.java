package io.quorate.agent.api.http.ui;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.core.decision.ClusterRules;
import io.quorate.agent.core.decision.NodeRules;
import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.common.EventCode;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.LoggedDecision;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/** Builds a page of the events that {@code clusterctl events} and {@code explain} show, newest first. */
final class EventsDocument {
    static final int MAX_EVENTS = 40;
    /** The size limit of a document, because every connected client may have one in transit. */
    private static final int MAX_CHARACTERS = 24_000;

    private static final Map<String, String> RULES = rules();
    /**
     * Matches the rules whose facts are safe to show. The facts of other rules may quote the configuration of an
     * adopted server, or values that a user tried to set.
     */
    private static final Pattern PLAIN_FACTS = Pattern.compile("N\\d+|C0[2-46-9]|C1[345]|O0[1-578]");

    private EventsDocument() {}

    /**
     * Returns the document with the most recent events.
     *
     * @param before only events with a lower number are included
     */
    static ObjectNode of(DecisionLog log, EventTimes eventTimes, long before) {
        ObjectNode json = JsonNodeFactory.instance.objectNode().put("oldest", log.firstNumber());
        ArrayNode events = json.putArray("events");
        int characters = 0;
        long number = Math.min(before - 1, log.count());
        for (; number >= log.firstNumber() && events.size() < MAX_EVENTS && characters < MAX_CHARACTERS; number--) {
            LoggedDecision decision = log.latest().get((int) (number - log.firstNumber()));
            characters += decision.length();
            ObjectNode event = events.addObject().put("number", number);
            write(event, decision);
            addTimes(event, decision, eventTimes.of(number));
        }
        return json;
    }

    private static void write(ObjectNode event, LoggedDecision decision) {
        String rule = decision.rule();
        boolean isOwnSentence =
                !rule.isEmpty() || (!decision.requestedBy().isEmpty() && !EventCode.hasCode(decision.facts()));
        String code = isOwnSentence ? "" : EventCode.idOf(decision.what(), decision.facts());
        String what = isOwnSentence
                ? Redactor.redactRuleText(decision.what())
                : Redactor.ofEvent(EventCode.of(code), decision.what());
        List<String> facts = PLAIN_FACTS.matcher(rule).matches()
                ? decision.facts().stream().map(Redactor::redactRuleText).toList()
                : List.of();
        event.put("node", decision.node().name())
                .put("epoch", decision.epoch().number())
                .put("what", what)
                .put("code", code)
                .put("requested_by", decision.requestedBy())
                .put("rule", rule)
                .put("rule_says", RULES.getOrDefault(rule, ""))
                .put("is_cut", !what.equals(decision.what()) || !facts.equals(EventCode.withoutCode(decision.facts())));
        facts.forEach(event.putArray("facts")::add);
    }

    /** Adds the wall-clock time of the deciding node and, if it is known, the arrival time by this agent's uptime. */
    static void addTimes(ObjectNode json, LoggedDecision decision, OptionalLong arrival) {
        json.put("told_at_ms", decision.reportedAtMs());
        arrival.ifPresent(uptime -> json.put("at_uptime_ms", uptime));
    }

    private static Map<String, String> rules() {
        Map<String, String> rules = new HashMap<>();
        NodeRules.rules().forEach(rule -> rules.put(rule.id(), rule.sentence()));
        ClusterRules.rules().forEach(rule -> rules.put(rule.id(), rule.sentence()));
        Arrays.stream(OperatorRule.values()).forEach(rule -> rules.put(rule.id(), rule.sentence()));
        return Map.copyOf(rules);
    }
}
