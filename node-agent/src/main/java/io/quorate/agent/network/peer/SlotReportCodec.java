package io.quorate.agent.network.peer;

import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.observation.SlotReport.Slot;
import io.quorate.agent.core.observation.SlotReport.Status;
import io.quorate.consensus.model.Epoch;
import io.quorate.proto.v1.NodeSlot;
import io.quorate.proto.v1.NodeSlots;
import io.quorate.proto.v1.SlotCondition;
import java.util.Arrays;
import java.util.Optional;

/** Converts a node's report about its replication slots to and from protobuf. Stateless. */
public final class SlotReportCodec {
    private SlotReportCodec() {}

    static NodeSlots encode(SlotReport report) {
        NodeSlots.Builder message =
                NodeSlots.newBuilder().setEpoch(report.epoch().number());
        report.slots()
                .forEach(slot -> message.addSlots(NodeSlot.newBuilder()
                        .setName(slot.name())
                        .setDatabase(slot.database())
                        .setPlugin(slot.plugin())
                        .setCondition(encode(slot.status()))
                        .setDetail(slot.detail())));
        report.walLimitGigabytes().ifPresent(message::setWalLimitGigabytes);
        return message.build();
    }

    public static SlotCondition encode(Status status) {
        return SlotCondition.valueOf("SLOT_CONDITION_" + status.name());
    }

    static SlotReport decode(NodeSlots message) {
        return new SlotReport(
                new Epoch(Math.max(0, message.getEpoch())),
                message.getSlotsList().stream()
                        .map(slot -> new Slot(
                                slot.getName(),
                                slot.getDatabase(),
                                slot.getPlugin(),
                                decode(slot.getCondition()),
                                slot.getDetail()))
                        .toList(),
                Optional.of(message.getWalLimitGigabytes()).filter(gigabytes -> gigabytes > 0));
    }

    /** Treats a condition of a later version as a copy that is not usable. */
    private static Status decode(SlotCondition condition) {
        return Arrays.stream(Status.values())
                .filter(status -> encode(status) == condition)
                .findFirst()
                .orElse(Status.NOT_READY);
    }
}
