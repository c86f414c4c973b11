package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Host.ProcessGroup;
import java.util.List;

/**
 * Sends SIGKILL to a component of a host. A killed agent stays down until the fault is healed. The agent recovers any
 * other component.
 */
record PartKilled(Target target, ProcessGroup part) implements Nemesis {
    @Override
    public String name() {
        return target.possessive() + " " + part + " killed";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.target(target);
        if (part == ProcessGroup.AGENT) {
            host.holdAgent();
        }
        List<Long> pids = host.signal(part, "KILL");
        return new Injection(
                List.of(host.name()),
                () -> Evidence.when(!pids.isEmpty(), "SIGKILL to " + pids + " on " + host.name()),
                host::releaseAgent);
    }
}
