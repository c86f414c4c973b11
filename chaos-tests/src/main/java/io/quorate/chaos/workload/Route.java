package io.quorate.chaos.workload;

import io.quorate.chaos.lab.ClientPlace;
import java.util.Optional;

/**
 * The path by which a client connects to the database.
 *
 * @param place the machine that the client connects from
 * @param host the host to connect to, whatever its role; empty to connect to the current primary
 */
public record Route(ClientPlace place, Optional<String> host) {
    static final String DATABASE = "app";
    static final String ROLE = "app";

    /** Returns the route that an application uses: it lists all hosts, and pgjdbc finds the primary. */
    public static Route toPrimary(ClientPlace place) {
        return new Route(place, Optional.empty());
    }

    /** Returns a route to one specific server. */
    public static Route direct(ClientPlace place, String host) {
        return new Route(place, Optional.of(host));
    }

    String url() {
        return host.map(name -> "jdbc:postgresql://" + place.to(name) + "/" + DATABASE)
                .orElseGet(() -> "jdbc:postgresql://" + place.toAll() + "/" + DATABASE
                        + "?targetServerType=primary&hostRecheckSeconds=0");
    }

    /** Describes the route for lists of clients. */
    public String text() {
        return place.name() + " to " + host.orElse("the primary");
    }
}
