package io.quorate.chaos.history;

/** Formats an operation briefly for reports. */
public final class OperationText {
    private OperationText() {}

    /**
     * Returns the operation as it appears in the history file, such as {@code set add 5} or
     * {@code append txn [[:append 7 12] [:r 7 [12]]]}.
     */
    public static String of(Operation operation) {
        PlainForm.Named named = PlainForm.named(operation);
        return named.workload() + " " + named.function() + " " + EdnText.ofValue(named.value());
    }
}
