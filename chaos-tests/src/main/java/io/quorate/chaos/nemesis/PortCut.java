package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Lab;
import io.quorate.chaos.lab.PacketFilter;
import java.util.List;

/** Blocks one service port of the primary's host for all other hosts. The rest of the host stays reachable. */
record PortCut(Service service) implements Nemesis {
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
        return "the primary's " + service.text + " port is cut off";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Host host = scene.primaryHost();
        List<String> others =
                scene.others(host.name()).stream().map(Host::address).toList();
        new PacketFilter(host).dropPort(service.port, others).apply();
        return NetworkPartition.injection(List.of(host));
    }
}
