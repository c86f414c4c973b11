package io.quorate.agent.core.observation;

import io.quorate.common.Remark;

/**
 * One occurrence of a health condition.
 *
 * @param detail the names and values involved; it may quote user input, so control characters are replaced
 */
public record HealthIssue(HealthCondition condition, String detail) {
    public HealthIssue {
        detail = detail.replaceAll("\\p{Cc}+", " ");
    }

    /** Returns the text of this issue in the node's list of problems. */
    public String text() {
        return condition.summary() + ": " + detail;
    }

    public Remark remark() {
        return condition.problemCode().remark(text());
    }
}
