package io.quorate.chaos.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.history.HistoryBuilder;

/** Provides assertions on the result of a checker. */
public final class CheckResultAssert {
    private final CheckResult result;

    private CheckResultAssert(CheckResult result) {
        this.result = result;
    }

    public static CheckResultAssert by(Checker checker, HistoryBuilder scenario) {
        return new CheckResultAssert(checker.check(scenario.history()));
    }

    public CheckResult isValid() {
        assertThat(result.verdict()).as(result.toString()).isEqualTo(Verdict.VALID);
        return result;
    }

    public CheckResult isUnknown(String because) {
        assertThat(result.verdict()).as(result.toString()).isEqualTo(Verdict.UNKNOWN);
        assertThat(result.reason()).contains(because);
        return result;
    }

    /** Asserts that the checker found exactly one violation, consisting of the events with the given indexes. */
    public CheckResult isInvalid(String what, Long... indexes) {
        assertThat(result.verdict()).as(result.toString()).isEqualTo(Verdict.INVALID);
        assertThat(result.offenceCount()).as(result.toString()).isEqualTo(1);
        Offence offence = result.offences().get(0);
        assertThat(offence.what()).contains(what);
        assertThat(offence.events()).extracting(event -> event.index()).containsExactly(indexes);
        return result;
    }
}
