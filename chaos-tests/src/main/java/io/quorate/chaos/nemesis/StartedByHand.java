package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.ExecResult;
import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Host.ProcessGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Starts and promotes the primary's PostgreSQL manually with pg_ctl, bypassing its agent, which is either running or
 * down.
 */
record StartedByHand(boolean isAgentDown) implements Nemesis {
    private static final Duration FENCE_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final String PG_CTL =
            "d=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1); $d/pg_ctl -D /pg/data -s -w -t 10 ";

    @Override
    public String name() {
        return "the primary is started by hand" + (isAgentDown ? ", without its agent" : ", beside its agent");
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.primaryHost();
        if (isAgentDown) {
            host.holdAgent();
            host.signal(ProcessGroup.AGENT, "KILL");
            awaitServerExit(host);
        } else {
            host.execAsAccount("sh", "-c", PG_CTL + "stop -m immediate");
        }
        ExecResult started = host.execAsAccount("sh", "-c", PG_CTL + "-l /tmp/by-hand.log start");
        ExecResult promoted = host.execAsAccount("sh", "-c", PG_CTL + "promote");
        String evidence = "on " + host.name() + " pg_ctl start exited with code " + started.exitCode()
                + ", and pg_ctl promote with code " + promoted.exitCode();
        return new Injection(List.of(host.name()), () -> Optional.of(evidence), host::releaseAgent);
    }

    /** Waits until the guards have killed PostgreSQL at the end of the lease. */
    private static void awaitServerExit(Host host) {
        long end = System.nanoTime() + FENCE_TIMEOUT.toNanos();
        while (!host.pids(ProcessGroup.POSTGRESQL).isEmpty() && System.nanoTime() - end < 0) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }
}
