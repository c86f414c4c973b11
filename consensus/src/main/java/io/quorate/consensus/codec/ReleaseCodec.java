package io.quorate.consensus.codec;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.proto.v1.CancelClusterRelease;
import io.quorate.proto.v1.FinishClusterRelease;
import io.quorate.proto.v1.ReleaseCluster;

/** Converts the state and the commands for detaching a cluster from Quorate to and from protobuf. */
public final class ReleaseCodec {
    private ReleaseCodec() {}

    static ReleaseCluster toProto(ClusterCommand.ReleaseCluster command) {
        return ReleaseCluster.newBuilder()
                .setHolder(command.holder().name())
                .setEpoch(command.epoch().number())
                .setRequestedBy(command.requestedBy())
                .build();
    }

    static ClusterCommand fromProto(ReleaseCluster message) throws CodecException {
        return new ClusterCommand.ReleaseCluster(
                Fields.node("lease holder of the cluster detach", message.getHolder()),
                Fields.epoch("epoch of the cluster detach", message.getEpoch()),
                message.getRequestedBy());
    }

    static ClusterCommand fromProto(CancelClusterRelease message) {
        return new ClusterCommand.CancelClusterRelease(message.getRequestedBy());
    }

    static FinishClusterRelease toProto(ClusterCommand.FinishClusterRelease command) {
        FinishClusterRelease.Builder message = FinishClusterRelease.newBuilder()
                .setHolder(command.holder().name())
                .setEpoch(command.epoch().number());
        command.finalPosition().ifPresent(position -> message.setFinalPosition(ModelCodec.toProto(position)));
        return message.build();
    }

    static ClusterCommand fromProto(FinishClusterRelease message) throws CodecException {
        return new ClusterCommand.FinishClusterRelease(
                Fields.node("lease holder of the cluster detach", message.getHolder()),
                Fields.epoch("epoch of the cluster detach", message.getEpoch()),
                Fields.optional(message.hasFinalPosition(), message.getFinalPosition(), ModelCodec::fromProto));
    }

    public static io.quorate.proto.v1.ClusterRelease toProto(ClusterRelease release) {
        return io.quorate.proto.v1.ClusterRelease.newBuilder()
                .setHolder(release.holder().name())
                .setEpoch(release.epoch().number())
                .setRequestedBy(release.requestedBy())
                .setIsFinished(release.isFinished())
                .build();
    }

    static ClusterRelease fromProto(io.quorate.proto.v1.ClusterRelease message) throws CodecException {
        return new ClusterRelease(
                Fields.node("lease holder of the cluster detach", message.getHolder()),
                Fields.epoch("epoch of the cluster detach", message.getEpoch()),
                message.getRequestedBy(),
                message.getIsFinished());
    }
}
