package io.quorate.common.status;

import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.Remark;
import io.quorate.proto.v1.CodedRemark;
import io.quorate.proto.v1.NodeStatus;
import java.util.List;
import java.util.Optional;

/** Reads the problems, notes and operation of a node's status with their codes, whichever version sent the status. */
public final class NodeRemarks {
    private NodeRemarks() {}

    /** Returns the cause, the problems and the notes. */
    public static List<Remark> all(NodeStatus status) {
        return status.getProblemsList().stream()
                .map(text -> withCode(status, text))
                .toList();
    }

    /** Returns one of the texts of the status with its code. */
    public static Remark withCode(NodeStatus status, String text) {
        return status.getRemarksList().stream()
                .filter(coded -> coded.getText().equals(text))
                .findFirst()
                .map(coded -> new Remark(coded.getCode(), text, coded.getPublicValue()))
                .orElseGet(() -> LegacyText.remark(text));
    }

    public static Optional<Operation> operation(NodeStatus status) {
        String text = status.getOperation();
        if (text.isEmpty()) {
            return Optional.empty();
        }
        String id = status.getOperationCode();
        return Optional.of(id.isEmpty() ? LegacyText.operation(text) : new Operation(id, text));
    }

    public static CodedRemark toProto(Remark remark) {
        return CodedRemark.newBuilder()
                .setCode(remark.id())
                .setText(remark.text())
                .setPublicValue(remark.publicValue())
                .build();
    }
}
