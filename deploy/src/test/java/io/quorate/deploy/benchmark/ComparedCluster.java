package io.quorate.deploy.benchmark;

import io.quorate.deploy.harness.IdleCost;
import io.quorate.deploy.harness.NodeNetwork;
import io.quorate.deploy.harness.Routes;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;

/** The operations that {@link PatroniComparisonIT} performs on both clusters. */
public interface ComparedCluster {
    List<String> NODES = List.of("n1", "n2", "n3");

    String PGBOUNCER = "PgBouncer";
    String HAPROXY = "HAProxy";

    /** Starts the routes that the product's manual describes, and returns their addresses by name. */
    Map<String, String> startRoutes(Routes routes) throws IOException;

    NodeNetwork network();

    /** Returns the password of the role app. */
    String password();

    /** Runs a statement as the superuser and returns psql's unaligned output. */
    String sql(String node, String statement);

    /** Waits until both standbys stream and replication is synchronous, and returns the primary. */
    String awaitHealthy();

    void runStatusCommand();

    void switchover();

    void killPostmaster(String node);

    /** Kills all processes of the node. */
    void crashHost(String node);

    /** Starts a node after {@link #crashHost}. */
    void startHost(String node) throws IOException;

    IdleCost idleCost(String node) throws IOException;

    /** Takes a measurement while this cluster is paused and all its processes except PostgreSQL are suspended. */
    double whileSuspended(DoubleSupplier measurement);

    /** Returns the last lines of the logs, for a failure message. */
    String describe();
}
