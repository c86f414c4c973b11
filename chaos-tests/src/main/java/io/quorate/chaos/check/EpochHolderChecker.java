package io.quorate.chaos.check;

import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.History;
import io.quorate.chaos.history.Stamp;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that each epoch belongs to one node, and that no node returns to an earlier epoch. It considers every response
 * of a primary, including reads.
 */
public final class EpochHolderChecker implements Checker {
    @Override
    public String name() {
        return "epoch-holders";
    }

    @Override
    public CheckResult check(History history) {
        Findings findings = new Findings();
        new Epochs(history).requireStamps(findings);
        Map<Long, Attempt> firstOfEpoch = new HashMap<>();
        Map<String, NewestEpochIndex> indexes = new HashMap<>();
        for (Attempt answer : stamped(history)) {
            Stamp stamp = answer.stamp().orElseThrow();
            if (stamp.isPrimary()) {
                checkHolder(firstOfEpoch.computeIfAbsent(stamp.epoch(), epoch -> answer), answer, findings);
                checkGrowth(indexes.computeIfAbsent(stamp.node(), node -> new NewestEpochIndex()), answer, findings);
            } else if (answer.isAcknowledgement()) {
                findings.reportViolation(stamp.node() + " acknowledged a write while in recovery", answer);
            }
        }
        findings.recordStatistic("epochs", firstOfEpoch.size());
        return findings.result(name(), firstOfEpoch.size() + " epochs, each held by one node");
    }

    private static List<Attempt> stamped(History history) {
        return history.attempts().stream()
                .filter(attempt -> attempt.isOk() && attempt.stamp().isPresent())
                .sorted(Comparator.comparingLong(attempt -> attempt.last().index()))
                .toList();
    }

    private static void checkHolder(Attempt first, Attempt answer, Findings findings) {
        Stamp stamp = answer.stamp().orElseThrow();
        String holder = first.stamp().orElseThrow().node();
        if (!holder.equals(stamp.node())) {
            findings.reportViolation(
                    "epoch " + stamp.epoch() + " is held by both " + holder + " and " + stamp.node(), first, answer);
        }
    }

    private static void checkGrowth(NewestEpochIndex index, Attempt answer, Findings findings) {
        Stamp stamp = answer.stamp().orElseThrow();
        index.newerBefore(answer, stamp.epoch())
                .ifPresent(earlier -> findings.reportViolation(
                        stamp.node() + " went back from epoch " + NewestEpochIndex.epoch(earlier) + " to "
                                + stamp.epoch(),
                        earlier,
                        answer));
        index.add(answer);
    }
}
