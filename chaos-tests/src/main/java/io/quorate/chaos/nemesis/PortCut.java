package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Lab;
import io.quorate.chaos.lab.PacketFilter;
import java.util.List;

/** Blocks one service port of a host for all other hosts. The rest of the host stays reachable. */
record PortCut(Target target, Service service) implements Nemesis {
    /** The service whose port is blocked. */
    enum Service {
        POSTGRESQL("PostgreSQL", Lab.POSTGRES_PORT),
        RAFT("Raft", Lab.RAFT_PORT),
        API("API", Lab.API_PORT);

        private final String text;
        private final int port;

        Service(String text, int port) {
            this.text = text;
            this.port = port;
        }
    }

    @Override
    public String name() {
        return target.possessive() + " " + service.text + " port is cut off";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.target(target);
        List<String> others =
                scene.others(host.name()).stream().map(Host::address).toList();
        PacketFilter filter = new PacketFilter(host);
        // Any other target can be the Raft leader, which opens its Raft connections itself.
        boolean isOutgoingToo = service == Service.RAFT && target != Target.PRIMARY;
        (isOutgoingToo ? filter.dropService(service.port) : filter.dropPort(service.port, others)).apply();
        return NetworkPartition.injection(List.of(host));
    }
}
