package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.ClientMachine;
import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Lab;
import io.quorate.chaos.lab.PacketFilter;
import io.quorate.chaos.lab.PacketFilter.Direction;
import io.quorate.chaos.lab.Shape;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Creates a network partition in which packets are dropped silently. */
record NetworkPartition(Kind kind) implements Nemesis {
    /** The links that the partition affects. */
    enum Kind {
        PRIMARY_ALONE("the primary is cut off", true),
        PRIMARY_WITH_CLIENT("the primary is cut off with a client", true),
        STANDBY_ALONE("a standby is cut off", true),
        COORDINATOR_ALONE("the coordinator is cut off", true),
        EVERYBODY("all are cut off from each other", false),
        WITNESS_ALONE("the witness is cut off", true),
        RING("everybody hears the two neighbours only", true),
        BRIDGE("the primary and a standby are cut off from each other", true),
        PRIMARY_DEAF("the primary hears nobody", true),
        PRIMARY_MUTE("nobody hears the primary", true);

        private final String text;
        private final boolean keepsMajority;

        Kind(String text, boolean keepsMajority) {
            this.text = text;
            this.keepsMajority = keepsMajority;
        }
    }

    @Override
    public String name() {
        return kind.text;
    }

    @Override
    public boolean keepsMajority() {
        return kind.keepsMajority;
    }

    @Override
    public boolean appliesTo(Shape shape) {
        return switch (kind) {
            case WITNESS_ALONE -> shape.hasWitness();
            case RING -> shape.hosts() > 3;
            default -> true;
        };
    }

    @Override
    public Injection inject(Scene scene) {
        Lab lab = scene.lab();
        Set<Direction> both = EnumSet.allOf(Direction.class);
        Host primary = scene.primaryHost();
        List<String> clients =
                lab.clients().stream().map(ClientMachine::address).toList();
        return switch (kind) {
            case PRIMARY_ALONE -> isolate(List.of(primary), both, scene, clients);
            case PRIMARY_WITH_CLIENT -> isolate(List.of(primary), both, scene, clients.subList(1, clients.size()));
            case STANDBY_ALONE -> isolate(List.of(scene.standby()), both, scene, clients);
            case COORDINATOR_ALONE -> isolate(List.of(scene.target(Target.COORDINATOR)), both, scene, clients);
            case EVERYBODY -> isolate(lab.hosts(), both, scene, List.of());
            case WITNESS_ALONE ->
                isolate(lab.hosts().stream().filter(host -> !host.hasData()).toList(), both, scene, clients);
            case RING -> ring(lab.hosts());
            case BRIDGE -> between(primary, scene.standby());
            case PRIMARY_DEAF -> isolate(List.of(primary), EnumSet.of(Direction.IN), scene, List.of());
            case PRIMARY_MUTE -> isolate(List.of(primary), EnumSet.of(Direction.OUT), scene, List.of());
        };
    }

    /** Isolates each of the given hosts from all other hosts and from the given clients. */
    private static Injection isolate(List<Host> hosts, Set<Direction> ways, Scene scene, List<String> clients) {
        for (Host host : hosts) {
            List<String> addresses = new ArrayList<>(clients);
            scene.others(host.name()).forEach(other -> addresses.add(other.address()));
            new PacketFilter(host).drop(ways, addresses).apply();
        }
        return injection(hosts);
    }

    /**
     * Arranges the hosts in a ring in which each reaches only its two neighbours. Every host sees a majority of five,
     * and no two see the same one.
     */
    private static Injection ring(List<Host> hosts) {
        for (int i = 0; i < hosts.size(); i++) {
            List<String> addresses = new ArrayList<>();
            for (int j = 2; j < hosts.size() - 1; j++) {
                addresses.add(hosts.get((i + j) % hosts.size()).address());
            }
            new PacketFilter(hosts.get(i))
                    .drop(EnumSet.allOf(Direction.class), addresses)
                    .apply();
        }
        return injection(hosts);
    }

    private static Injection between(Host one, Host other) {
        new PacketFilter(one)
                .drop(EnumSet.allOf(Direction.class), List.of(other.address()))
                .apply();
        return injection(List.of(one));
    }

    static Injection injection(List<Host> hosts) {
        return new Injection(
                hosts.stream().map(Host::name).toList(),
                () -> {
                    long dropped = hosts.stream()
                            .mapToLong(PacketFilter::matchedPackets)
                            .sum();
                    return Evidence.when(dropped > 0, dropped + " packets were dropped");
                },
                () -> hosts.forEach(PacketFilter::clear));
    }
}
