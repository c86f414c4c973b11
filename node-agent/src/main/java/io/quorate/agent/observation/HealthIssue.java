package io.quorate.agent.observation;

import io.quorate.common.Remark;

/**
 * One occurrence of a condition.
 *
 * @param detail names and values; may quote users' text, so control characters are replaced
 */
public record HealthIssue(HealthCondition condition, String detail) {
    public HealthIssue {
        detail = detail.replaceAll("\\p{Cc}+", " ");
    }

    /** Returns the line in the node's problems. */
    public String text() {
        return condition.summary() + ": " + detail;
    }

    public Remark remark() {
        return condition.problemCode().remark(text());
    }
}
