package io.quorate.consensus.codec;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.proto.v1.RecordDecisions;
import java.util.List;

/** Converts the event log, and the command that appends to it, to and from protobuf. */
public final class DecisionCodec {
    private DecisionCodec() {}

    public static io.quorate.proto.v1.LoggedDecision toProto(LoggedDecision decision) {
        return io.quorate.proto.v1.LoggedDecision.newBuilder()
                .setNode(decision.node().name())
                .setEpoch(decision.epoch().number())
                .setRule(decision.rule())
                .setWhat(decision.what())
                .addAllFacts(decision.facts())
                .setRequestedBy(decision.requestedBy())
                .setToldAtMs(decision.reportedAtMs())
                .build();
    }

    private static LoggedDecision fromProto(io.quorate.proto.v1.LoggedDecision message) throws CodecException {
        var node = Fields.node("node of the event", message.getNode());
        var epoch = Fields.epoch("epoch of the event", message.getEpoch());
        return Fields.checked(
                "decision",
                () -> new LoggedDecision(
                        node,
                        epoch,
                        message.getRule(),
                        message.getWhat(),
                        message.getFactsList(),
                        message.getRequestedBy(),
                        message.getToldAtMs()));
    }

    static DecisionLog log(io.quorate.proto.v1.ClusterState message) throws CodecException {
        List<LoggedDecision> latest = Fields.list(message.getDecisionsList(), DecisionCodec::fromProto);
        return Fields.checked("event log", () -> new DecisionLog(message.getDecisionCount(), latest));
    }

    static RecordDecisions toProto(ClusterCommand.RecordDecisions command) {
        return RecordDecisions.newBuilder()
                .setAfter(command.after())
                .addAllDecisions(
                        command.decisions().stream().map(DecisionCodec::toProto).toList())
                .build();
    }

    static ClusterCommand fromProto(RecordDecisions message) throws CodecException {
        long after = Fields.count("number of the last event", message.getAfter());
        List<LoggedDecision> decisions = Fields.list(message.getDecisionsList(), DecisionCodec::fromProto);
        return Fields.checked("decisions", () -> new ClusterCommand.RecordDecisions(after, decisions));
    }
}
