package io.quorate.chaos.check;

import io.quorate.chaos.history.FaultWindow;
import io.quorate.chaos.history.History;
import java.util.List;

/** Checks that there is evidence that every fault took effect. Surviving a fault that never happened proves nothing. */
public final class EvidenceChecker implements Checker {
    @Override
    public String name() {
        return "evidence";
    }

    @Override
    public CheckResult check(History history) {
        Findings findings = new Findings();
        List<FaultWindow> faults = FaultWindow.of(history);
        findings.recordStatistic("faults", faults.size());
        if (faults.isEmpty()) {
            findings.markInconclusive("there was no fault");
        }
        faults.stream()
                .filter(window -> window.evidence().isEmpty())
                .forEach(window -> findings.markInconclusive("there is no evidence that fault "
                        + window.fault().id() + " (" + window.fault().name() + ") took effect"));
        return findings.result(name(), faults.size() + " faults, each with evidence that it took effect");
    }
}
