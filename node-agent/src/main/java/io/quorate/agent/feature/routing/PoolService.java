package io.quorate.agent.feature.routing;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.network.transport.CallerGate;
import io.quorate.proto.v1.PoolReport;
import io.quorate.proto.v1.PoolServiceGrpc;
import io.quorate.proto.v1.PrimaryNews;

/** The gRPC service that passes the calls of pool followers to {@link Pools}. */
public final class PoolService extends PoolServiceGrpc.PoolServiceImplBase {
    private final Pools pools;

    public PoolService(Pools pools) {
        this.pools = pools;
    }

    @Override
    public StreamObserver<PoolReport> followPrimary(StreamObserver<PrimaryNews> reply) {
        var call = (ServerCallStreamObserver<PrimaryNews>) reply;
        // Without a cancel handler, sending an update to a follower that has disconnected would throw an exception.
        call.setOnCancelHandler(() -> {});
        PoolFollower follower = pools.join(call, CallerGate.caller());
        return new StreamObserver<>() {
            @Override
            public void onNext(PoolReport report) {
                pools.receive(follower, report);
            }

            @Override
            public void onError(Throwable gone) {
                var _ = pools.leave(follower);
            }

            @Override
            public void onCompleted() {
                if (pools.leave(follower)) {
                    call.onCompleted();
                }
            }
        };
    }
}
