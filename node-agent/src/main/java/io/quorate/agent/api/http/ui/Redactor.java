package io.quorate.agent.api.http.ui;

import io.quorate.common.EventCode;
import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.common.Remark;
import io.quorate.common.RunningOperation;
import java.util.Optional;

/**
 * Decides which part of a text may be shown without a login. Agents quote the server log, other programs, paths and parameter values, so
 * the page shows the summary of a problem's code instead of its text. Pure.
 */
final class Redactor {
    static final String ELLIPSIS = " …";

    private Redactor() {}

    /** Returns the public description of a problem or note that a node reports. */
    static String redactNodeText(Remark remark) {
        return remark.publicText() + ELLIPSIS;
    }

    /** Returns the public description of an operation. The reason for postponing a switchover can quote a statement. */
    static String ofOperation(Operation operation) {
        OperationCode code = operation.code();
        return code == OperationCode.SWITCHOVER_POSTPONED || code == OperationCode.UNKNOWN
                ? code.summary() + ELLIPSIS
                : redactRuleText(operation.text());
    }

    /** Returns the progress of an operation without the details after a colon, which can quote paths or statements. */
    static String ofProgress(RunningOperation operation) {
        return redactRuleText(operation.progress().replaceFirst("(?s): .*", ELLIPSIS));
    }

    /** Returns the public description of an event that neither a rule nor an operator caused. */
    static String ofEvent(EventCode code, String text) {
        if (code.isTextPublic()) {
            return text;
        }
        Optional<String> failedOperation =
                code == EventCode.OPERATION_FAILED ? LegacyText.beforeQuotation(text) : Optional.empty();
        return failedOperation.orElse(code.summary()) + ELLIPSIS;
    }

    /** Redacts a rule's message by cutting it off where it starts to quote a node. */
    static String redactRuleText(String text) {
        return LegacyText.withoutReplayDelay(
                LegacyText.beforeQuotation(text).map(start -> start + ELLIPSIS).orElse(text));
    }
}
