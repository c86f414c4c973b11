package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.InfrastructureException;
import io.quorate.chaos.lab.PacketFilter;
import io.quorate.chaos.lab.PacketFilter.Direction;
import io.quorate.chaos.lab.Shape;
import java.util.EnumSet;
import java.util.List;

/** Blocks the name server for all hosts. */
record NamesFail() implements Nemesis {
    /** The address of the container engine's name server on a user-defined network. */
    private static final String NAME_SERVER = "127.0.0.11";

    @Override
    public String name() {
        return "no host can resolve names";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public boolean appliesTo(Shape shape) {
        return shape.usesNames();
    }

    @Override
    public Injection inject(Scene scene) {
        List<Host> hosts = scene.lab().hosts();
        // Verify that names resolve first, because otherwise a failed lookup would prove nothing.
        for (Host host : hosts) {
            if (!scene.others(host.name()).stream().allMatch(other -> resolves(host, other))) {
                throw new InfrastructureException(
                        host.name() + " cannot resolve host names although its name server is reachable");
            }
        }
        for (Host host : hosts) {
            new PacketFilter(host)
                    .drop(EnumSet.of(Direction.OUT), List.of(NAME_SERVER))
                    .apply();
        }
        boolean isSeen = hosts.stream()
                .noneMatch(host -> scene.others(host.name()).stream().anyMatch(other -> resolves(host, other)));
        return new Injection(
                hosts.stream().map(Host::name).toList(),
                () -> Evidence.when(isSeen, "no host could resolve the name of another host"),
                () -> hosts.forEach(PacketFilter::clear));
    }

    /**
     * Returns true if the host can resolve the other host's name. Its own name is no test, because it is in the hosts
     * file.
     */
    private static boolean resolves(Host host, Host other) {
        return host.exec("timeout", "2", "getent", "ahosts", other.name()).isSuccess();
    }
}
