package io.quorate.chaos.check;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The result of one checker for one run.
 *
 * @param reason a one-sentence explanation of the verdict
 * @param offences the first few violations
 * @param offenceCount the total number of violations
 * @param figures the counts and measurements by name; the name includes the unit
 */
public record CheckResult(
        String checker,
        Verdict verdict,
        String reason,
        List<Offence> offences,
        long offenceCount,
        Map<String, Long> figures) {
    public CheckResult {
        offences = List.copyOf(offences);
        figures = Collections.unmodifiableMap(new TreeMap<>(figures));
    }

    public boolean isValid() {
        return verdict == Verdict.VALID;
    }
}
