package io.quorate.deploy.harness;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks the order that fencing must guarantee, as observed by clients on one clock: once a later epoch has responded
 * successfully, no earlier epoch does.
 */
public final class EpochOrder {
    private EpochOrder() {}

    /** Returns the successful responses to requests that were sent after a later epoch had first responded. */
    public static List<Answer> begunTooLate(Collection<Answer> answers) {
        Map<Long, Long> first = firstAnswers(answers);
        return answers.stream()
                .filter(answer -> isAfterLaterEpoch(first, answer.epoch(), answer.begun()))
                .toList();
    }

    /**
     * Returns the responses that arrived after a later epoch had first responded, regardless of when the request was
     * sent. A request in flight at that time may have been committed earlier and only reported later. The only
     * requirement for such a row is that it is not lost.
     */
    public static List<Answer> overtaken(Collection<Answer> answers) {
        Map<Long, Long> first = firstAnswers(answers);
        return answers.stream()
                .filter(answer -> isAfterLaterEpoch(first, answer.epoch(), answer.at()))
                .toList();
    }

    private static Map<Long, Long> firstAnswers(Collection<Answer> answers) {
        Map<Long, Long> first = new TreeMap<>();
        answers.forEach(answer -> first.merge(answer.epoch(), answer.at(), Math::min));
        return first;
    }

    private static boolean isAfterLaterEpoch(Map<Long, Long> first, long epoch, long moment) {
        return first.entrySet().stream().anyMatch(later -> later.getKey() > epoch && later.getValue() - moment < 0);
    }
}
