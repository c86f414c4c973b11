package io.quorate.chaos.check;

import io.quorate.chaos.history.History;
import java.util.List;

/**
 * Checks that the actions performed on the cluster reported no problems with its reaction. Most faults do not check the
 * reaction. A DBA action must be possible, the status must say what the operator should do about it, and that advice
 * must work.
 *
 * @param objections the reported problems, as messages
 */
public record ObjectionChecker(List<String> objections) implements Checker {
    public ObjectionChecker {
        objections = List.copyOf(objections);
    }

    @Override
    public String name() {
        return "objections";
    }

    @Override
    public CheckResult check(History history) {
        Findings findings = new Findings();
        objections.forEach(objection -> findings.offend(objection, List.of()));
        return findings.result(name(), "none");
    }
}
