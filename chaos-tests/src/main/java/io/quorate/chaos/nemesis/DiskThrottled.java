package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.HostResources;
import io.quorate.chaos.workload.Route;
import io.quorate.chaos.workload.SustainedWrites;
import java.time.Duration;
import java.util.List;

/** Limits the bandwidth of the primary's data disk while a client tries to write more than that. Unlike {@link DiskSlow}, this builds up a backlog. */
record DiskThrottled() implements Nemesis {
    private static final int MEGABYTES_PER_SECOND = 2;

    /** Writing one second's allowance takes at least this long if the limit is effective. */
    private static final Duration SLOW = Duration.ofMillis(700);

    @Override
    public String name() {
        return "the primary's data disk is throttled under bulk writes";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        HostResources resources = scene.primaryHost().resources();
        String password = scene.lab().applicationPassword();
        resources.limitBandwidth(MEGABYTES_PER_SECOND);
        Duration time = resources.timeToWrite(MEGABYTES_PER_SECOND);
        SustainedWrites writes = SustainedWrites.start(Route.toPrimary(scene.firstClient()), password);
        return new Injection(
                List.of(scene.primary()),
                () -> Evidence.when(
                        time.compareTo(SLOW) > 0,
                        "%d ms to write %d MB on %s; a client then committed %d MB"
                                .formatted(time.toMillis(), MEGABYTES_PER_SECOND, scene.primary(), writes.megabytes())),
                () -> {
                    try (writes) {
                        resources.restore();
                    }
                });
    }
}
