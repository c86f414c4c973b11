package io.quorate.chaos.nemesis;

import io.quorate.chaos.history.Recorder;
import io.quorate.chaos.lab.ClientMachine;
import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Lab;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The state of the cluster when a fault is injected.
 *
 * @param primary the name of the primary's host
 * @param epoch the primary's epoch
 * @param coordinator the name of the host whose agent is the Raft leader
 * @param random the source of the fault's random choices
 * @param recorder provides the history so far and its clock
 */
public record Scene(
        Lab lab, String primary, long epoch, String coordinator, SplittableRandom random, Recorder recorder) {
    Host primaryHost() {
        return lab.host(primary);
    }

    /** Returns all hosts except the given one. */
    List<Host> others(String host) {
        return lab.hosts().stream().filter(other -> !other.name().equals(host)).toList();
    }

    /** Returns the addresses of all other hosts and of all client machines. */
    List<String> peerAddresses(Host host) {
        List<String> addresses = new ArrayList<>();
        others(host.name()).forEach(other -> addresses.add(other.address()));
        lab.clients().stream().map(ClientMachine::address).forEach(addresses::add);
        return addresses;
    }

    /** Returns a random data host other than the primary's. */
    Host standby() {
        List<Host> standbys = others(primary).stream().filter(Host::hasData).toList();
        return standbys.get(random.nextInt(standbys.size()));
    }

    Host target(Target target) {
        return switch (target) {
            case PRIMARY -> primaryHost();
            case STANDBY -> standby();
            case COORDINATOR -> lab.host(coordinator);
            case WITNESS ->
                lab.hosts().stream().filter(host -> !host.hasData()).findFirst().orElseThrow();
        };
    }

    /** Returns the first client machine, which stays with the primary when a client is partitioned with it. */
    ClientMachine firstClient() {
        return lab.clients().get(0);
    }
}
