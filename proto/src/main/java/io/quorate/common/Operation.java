package io.quorate.common;

/**
 * The operation that an agent is running.
 *
 * @param id the identifier of an {@link OperationCode}; a code of a later version is passed on unchanged
 * @param text the name of the operation or of its current phase, for operators
 */
public record Operation(String id, String text) {
    public OperationCode code() {
        return OperationCode.of(id);
    }

    /** Returns the problem that reports the failure of this operation. */
    public Remark failure(String reason) {
        String detail = text + LegacyText.FAILED + reason;
        return switch (code()) {
            case CLONE -> ProblemCode.CLONE_FAILED.remark(detail);
            case REWIND -> ProblemCode.REWIND_FAILED.remark(detail);
            case START -> ProblemCode.START_FAILED.remark(detail);
            case PROMOTE -> ProblemCode.PROMOTION_FAILED.remark(detail);
            default -> ProblemCode.OPERATION_FAILED.remark(detail).withPublicValue(code().summary());
        };
    }
}
