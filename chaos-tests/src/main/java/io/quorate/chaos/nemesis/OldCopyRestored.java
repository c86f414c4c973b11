package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Replaces a standby's data directory with a copy that is a few seconds old, as if restored from a disk snapshot. */
record OldCopyRestored() implements Nemesis {
    private static final Duration AGE = Duration.ofSeconds(12);
    /**
     * The maximum age of the copy. On a busy machine the standby may need the whole usual time to start, and restoring
     * an unchanged copy would prove nothing.
     */
    private static final Duration MAX_AGE = Duration.ofMinutes(1);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    @Override
    public String name() {
        return "a standby gets back an old copy of its data";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.standby();
        host.kill();
        host.dataDisk().saveCopy();
        host.start();
        long started = System.nanoTime();
        LockSupport.parkNanos(AGE.toNanos());
        while (host.dataDisk().changedSinceCopy() == 0 && System.nanoTime() - started < MAX_AGE.toNanos()) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        host.kill();
        long replaced = host.dataDisk().restoreCopy();
        host.start();
        return new Injection(
                List.of(host.name()),
                () -> Evidence.when(
                        replaced > 0, replaced + " files of " + host.name() + " were replaced with older versions"),
                () -> {});
    }
}
