package io.quorate.agent.rpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.UpgradeProgress;

/** Whoever has asked for something long. It goes on without its caller. */
public record UpgradeStream(ServerCallStreamObserver<UpgradeProgress> observer) {
    public UpgradeStream {
        observer.setOnCancelHandler(() -> {});
    }

    public synchronized void tell(String phase) {
        if (!observer.isCancelled()) {
            observer.onNext(UpgradeProgress.newBuilder().setPhase(phase).build());
        }
    }

    public void end(NodeId self, ActionResult<?> result) {
        end(self, result, UpgradeProgress.newBuilder());
    }

    /** @param last the contents of the last message, which is sent only after a success */
    public synchronized void end(NodeId self, ActionResult<?> result, UpgradeProgress.Builder last) {
        if (observer.isCancelled()) {
            return;
        }
        if (result instanceof ActionResult.Failed<?> failed) {
            observer.onError(Refusals.refused(self + ": " + failed.reason()));
            return;
        }
        observer.onNext(last.setFinished(true).build());
        observer.onCompleted();
    }
}
