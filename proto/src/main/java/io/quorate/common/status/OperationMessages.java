package io.quorate.common.status;

import io.quorate.common.RunningOperation;
import io.quorate.proto.v1.OperationEntry;
import io.quorate.proto.v1.OperationList;
import java.util.List;

/** Converts running operations to and from protobuf. */
public final class OperationMessages {
    private OperationMessages() {}

    public static OperationList toProto(List<RunningOperation> operations) {
        OperationList.Builder list = OperationList.newBuilder();
        operations.forEach(each -> list.addEntries(OperationEntry.newBuilder()
                .setId(each.id())
                .setKind(each.kindId())
                .setNode(each.node())
                .setDescription(each.description())
                .setRequestedBy(each.requestedBy())
                .setStartedAtMs(each.startedAtMs())
                .setProgress(each.progress())
                .setCancellable(each.isCancellable())));
        return list.build();
    }

    public static List<RunningOperation> fromProto(OperationList list) {
        return list.getEntriesList().stream()
                .map(each -> new RunningOperation(
                        each.getId(),
                        each.getKind(),
                        each.getNode(),
                        each.getDescription(),
                        each.getRequestedBy(),
                        each.getStartedAtMs(),
                        each.getProgress(),
                        each.getCancellable()))
                .toList();
    }
}
