package io.quorate.agent.api.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.SwitchoverProgress;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** Collects the progress messages that a caller received, and how the call ended. */
final class Progress implements StreamObserver<SwitchoverProgress> {
    final List<SwitchoverProgress> received = new CopyOnWriteArrayList<>();
    volatile boolean isCompleted;
    volatile Optional<Throwable> failure = Optional.empty();

    static List<SwitchoverProgress> of(Iterator<SwitchoverProgress> messages) {
        List<SwitchoverProgress> all = new ArrayList<>();
        messages.forEachRemaining(all::add);
        return all;
    }

    List<String> phases() {
        return received.stream().map(SwitchoverProgress::getPhase).toList();
    }

    @Override
    public void onNext(SwitchoverProgress message) {
        received.add(message);
    }

    @Override
    public void onError(Throwable cause) {
        failure = Optional.of(cause);
    }

    @Override
    public void onCompleted() {
        isCompleted = true;
    }

    @Override
    public String toString() {
        return phases()
                + (isCompleted ? " completed" : "")
                + failure.map(cause -> " " + cause).orElse("");
    }
}
