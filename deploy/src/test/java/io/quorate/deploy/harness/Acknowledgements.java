package io.quorate.deploy.harness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Records the acknowledgements that one application received, and the longest gap between two of them. This class is
 * thread-safe.
 */
public final class Acknowledgements {
    // Guarded by this.
    private final List<Answer> answers = new ArrayList<>();
    private long lastAt = System.nanoTime();
    private long longestGap;

    synchronized void add(Answer answer) {
        longestGap = Math.max(longestGap, answer.at() - lastAt);
        lastAt = answer.at();
        answers.add(answer);
    }

    public synchronized List<Answer> all() {
        return List.copyOf(answers);
    }

    public synchronized Set<Long> ids() {
        return answers.stream().map(Answer::id).collect(Collectors.toSet());
    }

    public synchronized int count() {
        return answers.size();
    }

    /** Returns the acknowledgements of requests that were sent after the given time. */
    public synchronized List<Answer> begunAfter(long moment) {
        return answers.stream().filter(answer -> answer.begun() - moment > 0).toList();
    }

    /** Returns the longest gap between two acknowledgements, including the time since the last one. */
    public synchronized Duration longestGap() {
        return Duration.ofNanos(Math.max(longestGap, System.nanoTime() - lastAt));
    }

    public synchronized void resetGaps() {
        longestGap = 0;
    }
}
