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

/** Prints a connection string for applications. */
@Command(
        name = "uri",
        sortOptions = false,
        description = {
            "Print a connection string that lists all data nodes, so that a client can find the primary.",
            "The string stays valid when the primary changes. It contains no password: use PGPASSWORD, a password"
                    + " file, or the driver's password property."
        },
        footer = {"  clusterctl uri --database shop --user app", "  clusterctl uri --jdbc --read-only"})
public final class UriCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    @Option(
            names = "--jdbc",
            description = "Print a URL for the PostgreSQL JDBC driver. Default: a URI for psql and libpq.")
    private boolean isJdbc;

    @Option(
            names = "--database",
            paramLabel = "NAME",
            description = "Database name. Default: the same as the role name.")
    private @Nullable String database;

    @Option(names = "--user", paramLabel = "NAME", description = "Role name. Default: chosen by the client.")
    private @Nullable String user;

    @Option(
            names = "--read-only",
            description = "Connect to a standby, or to the primary if there is no standby. Requires libpq 14 or later.")
    private boolean isReadOnly;

    public UriCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.status(invocation.timeout(TIMEOUT)), this::printResult)
                    .number();
        }
    }

    /** Prints the connection string. No majority is needed, because addresses do not change while a cluster runs. */
    private ExitCode printResult(ClusterStatus status) {
        if (ConnectionUri.hosts(status).isEmpty()) {
            invocation.progress("clusterctl: no responding agent knows the nodes of cluster " + status.getCluster());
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
