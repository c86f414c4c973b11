package io.quorate.client.check;

/** The values beyond which a check reports WARNING and CRITICAL. */
public record Thresholds(Unit unit, long warning, long critical) {
    Verdict judge(long value) {
        if (isBeyond(value, critical)) {
            return Verdict.CRITICAL;
        }
        return isBeyond(value, warning) ? Verdict.WARNING : Verdict.OK;
    }

    private boolean isBeyond(long value, long threshold) {
        return isLowerBound() ? value < threshold : value > threshold;
    }

    /** Returns true if the thresholds are lower bounds instead of upper bounds. */
    public boolean isLowerBound() {
        return unit == Unit.PERCENT_FREE;
    }
}
