package io.quorate.client.status;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Tells applications what to connect with. */
@Command(
        name = "uri",
        sortOptions = false,
        description = {
            "Prints a connection string over all data nodes, with which a client finds the writable one.",
            "It stays the same when the primary changes. The password is not in it: give it by PGPASSWORD, a password"
                    + " file, or the driver's property."
        },
        footer = {"  clusterctl uri --database shop --user app", "  clusterctl uri --jdbc --read-only"})
public final class UriCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    @Option(names = "--jdbc", description = "For PostgreSQL's JDBC driver. Standard: for psql and libpq.")
    private boolean isJdbc;

    @Option(names = "--database", paramLabel = "NAME", description = "Standard: the one that is called as the role.")
    private @Nullable String database;

    @Option(names = "--user", paramLabel = "NAME", description = "The role. Standard: the client's own choice.")
    private @Nullable String user;

    @Option(
            names = "--read-only",
            description = "For reading: a standby, or the primary while there is none. libpq needs version 14 for it.")
    private boolean isReadOnly;

    public UriCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.status(invocation.timeout(TIMEOUT)), this::tell)
                    .number();
        }
    }

    /** Addresses do not change while a cluster runs: what one agent knows is enough. */
    private ExitCode tell(ClusterStatus status) {
        if (ConnectionUri.hosts(status).isEmpty()) {
            invocation.progress("clusterctl: no agent that answers knows the nodes of cluster " + status.getCluster());
            return ExitCode.NO_QUORUM;
        }
        ConnectionUri wanted = new ConnectionUri(given(database), given(user), isReadOnly);
        String uri = isJdbc ? wanted.jdbc(status) : wanted.libpq(status);
        invocation.result(() -> ConnectionUri.json(status, uri), () -> uri + "\n");
        return ExitCode.OK;
    }

    private static Optional<String> given(@Nullable String value) {
        return Optional.ofNullable(value).filter(text -> !text.isEmpty());
    }
}
