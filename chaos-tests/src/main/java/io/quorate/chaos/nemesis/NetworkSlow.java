package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.SlowNetwork;
import java.util.List;

/**
 * Queues the primary's outgoing packets for up to two seconds, depending on the load. Packets that do not fit in the
 * queue are dropped.
 */
record NetworkSlow() implements Nemesis {
    @Override
    public String name() {
        return "the primary's network is slow";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.primaryHost();
        SlowNetwork.begin(host);
        return new Injection(
                List.of(host.name()),
                () -> {
                    long delayed = SlowNetwork.delayed(host);
                    return Evidence.when(delayed > 0, "packets were delayed " + delayed + " times");
                },
                () -> SlowNetwork.end(host));
    }
}
