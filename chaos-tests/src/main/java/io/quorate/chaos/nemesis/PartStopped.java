package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Host.ProcessGroup;
import java.util.List;

/** Sends SIGSTOP to a component of a host, and SIGCONT when the fault is healed. */
record PartStopped(Target target, ProcessGroup part) implements Nemesis {
    @Override
    public String name() {
        return target.possessive() + " " + part + " stopped";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public boolean suspendsFencing() {
        return part == ProcessGroup.FENCES;
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.target(target);
        List<Long> pids = host.signal(part, "STOP");
        return new Injection(
                List.of(host.name()),
                () -> Evidence.when(!pids.isEmpty(), "SIGSTOP to " + pids + " on " + host.name()),
                () -> host.signal(pids, "CONT"));
    }
}
