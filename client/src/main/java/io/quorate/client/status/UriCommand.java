package io.quorate.client.status;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.UsageException;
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
        footer = {
            "  clusterctl uri --driver libpq --database shop --user app",
            "  clusterctl uri --driver jdbc --read-only"
        })
public final class UriCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    @Option(
            names = "--driver",
            paramLabel = "NAME",
            completionCandidates = Driver.Names.class,
            description =
                    "Print the string for this driver, with timeouts that detect a lost host: ${COMPLETION-CANDIDATES}.")
    private @Nullable String driverName;

    @Option(
            names = "--jdbc",
            description = "Without --driver, print a JDBC URL instead of a URI for libpq. Neither detects a lost host.")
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
        Optional<Driver> driver = Optional.ofNullable(driverName)
                .map(name -> Driver.named(name)
                        .filter(named -> !isJdbc || named == Driver.JDBC)
                        .orElseThrow(() -> new UsageException("invalid value \"" + name + "\" for --driver: expected "
                                + (isJdbc
                                        ? "jdbc together with --jdbc"
                                        : "one of " + String.join(", ", new Driver.Names())))));
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(client.status(invocation.timeout(TIMEOUT)), status -> printResult(status, driver))
                    .number();
        }
    }

    /** Prints the connection string. No majority is needed, because addresses do not change while a cluster runs. */
    private ExitCode printResult(ClusterStatus status, Optional<Driver> driver) {
        if (!knowsNodes(status, invocation)) {
            return ExitCode.NO_QUORUM;
        }
        ConnectionUri wanted = new ConnectionUri(given(database), given(user), isReadOnly);
        Optional<String> uri = driver.isPresent()
                ? wanted.forDriver(driver.get(), status)
                : Optional.of(isJdbc ? wanted.jdbc(status) : wanted.libpq(status));
        uri.ifPresent(text -> invocation.result(() -> ConnectionUri.json(status, text), () -> text + "\n"));
        driver.flatMap(Driver::warning)
                .ifPresent(warning ->
                        invocation.progress("clusterctl: " + (uri.isPresent() ? "warning: " : "") + warning));
        if (driver.equals(Optional.of(Driver.NPGSQL))
                && ConnectionUri.hosts(status).size() > 1) {
            invocation.progress(
                    "clusterctl: warning: NpgsqlDataSourceBuilder of Npgsql 7 to 9 rejects Target Session Attributes: remove it from the string, and call BuildMultiHost().WithTargetSession(TargetSessionAttributes."
                            + (isReadOnly ? "PreferStandby" : "Primary") + ")");
        }
        if (driver.isEmpty() && invocation.shell().terminal().stdout()) {
            invocation.progress(
                    "clusterctl: hint: sessions with this string hang when the primary's host is lost: add --driver NAME");
        }
        return uri.isPresent() ? ExitCode.OK : ExitCode.REFUSED;
    }

    /** Returns false, after printing the reason, if the status lists no data node. */
    static boolean knowsNodes(ClusterStatus status, Invocation invocation) {
        boolean isKnown = !ConnectionUri.hosts(status).isEmpty();
        if (!isKnown) {
            invocation.progress("clusterctl: no responding agent knows the nodes of cluster " + status.getCluster());
        }
        return isKnown;
    }

    private static Optional<String> given(@Nullable String value) {
        return Optional.ofNullable(value).filter(text -> !text.isEmpty());
    }
}
