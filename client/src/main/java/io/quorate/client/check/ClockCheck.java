package io.quorate.client.check;

import io.quorate.client.NodeAnswer;
import io.quorate.client.check.Finding.Judgement;
import java.util.List;
import java.util.Map;

/**
 * Checks the offset of a node's wall clock from those of the other nodes. Data safety does not depend on the wall
 * clock, but comparing logs does.
 */
final class ClockCheck {
    private ClockCheck() {}

    /**
     * Evaluates the clock offset of one node.
     *
     * @param answers the responses of the agents that reported their clocks
     */
    static Judgement judge(String node, Map<String, NodeAnswer> answers, int members, Thresholds thresholds) {
        if (members == 1) {
            return Judgement.ok("there is no other node");
        }
        NodeAnswer own = answers.get(node);
        if (own == null || answers.size() == 1) {
            return Judgement.unknown("could not compare the clock: too few agents reported their time");
        }
        List<Long> distances = answers.entrySet().stream()
                .filter(other -> !other.getKey().equals(node))
                .map(other -> leastDistance(own, other.getValue()))
                .sorted()
                .toList();
        // Use the lower median. Of three clocks, the wrong one is far from both others, while each correct one is close
        // to one other.
        long distance = distances.get((distances.size() - 1) / 2);
        String text = distance == 0
                ? "the clock agrees with those of the other nodes"
                : "the clock differs by at least " + Unit.MILLISECONDS.text(distance)
                        + " from those of the other nodes";
        return Judgement.fromThresholds(thresholds, distance, text);
    }

    /** Returns the smallest offset between two clocks that is consistent with the measurement errors of both. */
    private static long leastDistance(NodeAnswer one, NodeAnswer other) {
        return Math.max(0, Math.abs(one.clockMs() - other.clockMs()) - one.errorMs() - other.errorMs());
    }
}
