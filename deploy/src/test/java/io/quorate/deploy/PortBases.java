package io.quorate.deploy;

import io.quorate.consensus.ports.FreePorts;
import java.util.stream.IntStream;

/** Finds ports for a cluster, using the numbering of {@code up --port-base}. */
public final class PortBases {
    private PortBases() {}

    /** Returns a port base for which the PostgreSQL, API, Raft and HTTP ports of the given number of nodes are free. */
    public static int free(int nodes) {
        return FreePorts.baseOf(IntStream.of(0, 100, 200, 300)
                .flatMap(kind -> IntStream.rangeClosed(1, nodes).map(node -> kind + node))
                .toArray());
    }
}
