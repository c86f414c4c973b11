package io.quorate.agent.api;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.UpgradeProgress;

/** Whoever has asked for something long. It goes on without its caller. */
record UpgradeStream(ServerCallStreamObserver<UpgradeProgress> observer) {
    UpgradeStream {
        observer.setOnCancelHandler(() -> {});
    }

    synchronized void tell(String phase) {
        if (!observer.isCancelled()) {
            observer.onNext(UpgradeProgress.newBuilder().setPhase(phase).build());
        }
    }

    void end(NodeId self, ActionResult<?> result) {
        end(self, result, UpgradeProgress.newBuilder());
    }

    /** @param last the contents of the last message, which is sent only after a success */
    synchronized void end(NodeId self, ActionResult<?> result, UpgradeProgress.Builder last) {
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
