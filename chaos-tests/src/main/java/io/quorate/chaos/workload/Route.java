package io.quorate.chaos.workload;

import io.quorate.chaos.lab.ClientMachine;
import java.util.Optional;

/**
 * The path by which a client connects to the database.
 *
 * @param machine the machine that the client connects from
 * @param host the host to connect to, whatever its role; empty to connect to the current primary
 */
public record Route(ClientMachine machine, Optional<String> host) {
    static final String DATABASE = "app";
    static final String ROLE = "app";

    /** Returns the route that an application uses: it lists all hosts, and pgjdbc finds the primary. */
    public static Route toPrimary(ClientMachine machine) {
        return new Route(machine, Optional.empty());
    }

    /** Returns a route to one specific server. */
    public static Route direct(ClientMachine machine, String host) {
        return new Route(machine, Optional.of(host));
    }

    String url() {
        return host.map(name -> "jdbc:postgresql://" + machine.to(name) + "/" + DATABASE)
                .orElseGet(() -> "jdbc:postgresql://" + machine.toAll() + "/" + DATABASE
                        + "?targetServerType=primary&hostRecheckSeconds=0");
    }

    /** Describes the route for lists of clients. */
    public String text() {
        return machine.name() + " to " + host.orElse("the primary");
    }
}
