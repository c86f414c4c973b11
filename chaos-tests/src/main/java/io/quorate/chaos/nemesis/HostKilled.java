package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import java.util.List;

/**
 * Kills every process of a host at once, and starts the host again when healed. With a power loss, its disks also lose
 * all unflushed writes.
 */
record HostKilled(Target target, boolean losesPower) implements Nemesis {
    @Override
    public String name() {
        return target.possessive() + " host " + (losesPower ? "loses power" : "is killed");
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        return kill(List.of(scene.target(target)), losesPower);
    }

    static Injection kill(List<Host> hosts, boolean losesPower) {
        for (Host host : hosts) {
            if (losesPower) {
                host.losePower();
            } else {
                host.kill();
            }
        }
        List<String> names = hosts.stream().map(Host::name).toList();
        return new Injection(
                names,
                () -> Evidence.when(hosts.stream().noneMatch(Host::isRunning), "the hosts " + names + " were down"),
                () -> hosts.parallelStream().forEach(Host::start));
    }
}
