package io.quorate.chaos.nemesis;

import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.InfrastructureException;
import io.quorate.chaos.lab.Lab;
import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.proto.v1.PauseState;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Reverts a host's data volume to a snapshot, so that the node returns with the same incarnation and less WAL. The
 * cluster is paused until the fault is healed, because an ordinary failover would otherwise replace a primary before it
 * returns.
 */
record WalLost(Target target) implements Nemesis {
    private static final Duration AGE = Duration.ofSeconds(5);
    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static final Duration CLONE_TIMEOUT = Duration.ofSeconds(90);

    @Override
    public String name() {
        return target.possessive() + " disk loses flushed WAL";
    }

    @Override
    public boolean keepsMajority() {
        return target == Target.STANDBY;
    }

    @Override
    public Injection inject(Scene scene) {
        Lab lab = scene.lab();
        Host host = scene.target(target);
        long clones = lab.clones();
        host.dataDisk().takeSnapshot();
        int earlier = scene.recorder().history().attempts().size();
        LockSupport.parkNanos(AGE.toNanos());
        long writes = scene.recorder().history().attempts().stream()
                .skip(earlier)
                .filter(Attempt::isAcknowledgement)
                .count();
        setPaused(lab, true);
        host.kill();
        host.dataDisk().revertToSnapshot();
        host.start();
        return new Injection(
                List.of(host.name()),
                () -> Evidence.when(
                        writes > 0, writes + " writes were acknowledged after the snapshot of " + host.name()),
                () -> setPaused(lab, false),
                () -> {
                    Evidence.await(CLONE_TIMEOUT, () -> lab.clones() > clones);
                    return lab.clones() > clones
                            ? List.of()
                            : List.of(host.name() + " has lost WAL, but was not cloned");
                });
    }

    private static void setPaused(Lab lab, boolean isPaused) {
        try (ClusterClient client = lab.client(lab.endpoints())) {
            Outcome<PauseState> outcome = isPaused ? client.pause("chaos", TIMEOUT) : client.resume("chaos", TIMEOUT);
            if (!(outcome instanceof Outcome.Done<PauseState>)) {
                throw new InfrastructureException(
                        "could not " + (isPaused ? "pause" : "resume") + " the cluster: " + outcome);
            }
        }
    }
}
