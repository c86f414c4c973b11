package io.quorate.client.pool;

import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.UsageException;
import io.quorate.client.output.JsonText;
import io.quorate.client.pool.ClusterFiles.Choice;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Asks the controller on this host to use a cluster. Only the controller changes the stored choice, so no change is lost. */
@Command(
        name = "use",
        sortOptions = false,
        description = {
            "Move this host's pool to one of its two clusters.",
            "Run this as root or as the PgBouncer user after a promotion that needed a confirmation. The cluster must have a primary. Transactions on the other cluster are terminated, and the choice survives restarts."
        },
        footer = "  clusterctl pgbouncer use east")
final class PgBouncerUseCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Parameters(index = "0", paramLabel = "CLUSTER", description = "Name of the cluster.")
    private String cluster = "";

    @Option(
            names = "--file",
            paramLabel = "FILE",
            description = "The controller's databases file. Default: /var/lib/quorate-pgbouncer/databases.ini.")
    private Path file = PoolHost.STATE.resolve("databases.ini");

    PgBouncerUseCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() throws InterruptedException {
        Runnable endWait = invocation.beginWait("the pool has not reached the primary of " + cluster + " yet");
        try {
            request(new ClusterFiles(file));
        } catch (IOException e) {
            invocation.progress("clusterctl: " + FailureText.of(e));
            return ExitCode.REFUSED.number();
        } finally {
            endWait.run();
        }
        invocation.result(
                () -> JsonText.of(json -> json.object(fields -> fields.field("cluster", cluster))),
                () -> "the pool uses cluster " + cluster + ", and reaches its primary\n");
        return ExitCode.OK.number();
    }

    private void request(ClusterFiles files) throws IOException, InterruptedException {
        Path existing = Files.exists(files.choice()) ? files.choice() : files.otherCertificate();
        if (Files.notExists(existing)) {
            throw new IOException("no pool with two clusters uses " + file
                    + ": run 'clusterctl pgbouncer setup' with --other-access, or check --file");
        }
        List<String> known = files.readChoice().map(Choice::clusters).orElse(List.of(cluster));
        if (!known.contains(cluster)) {
            throw new UsageException(
                    "invalid value \"" + cluster + "\" for CLUSTER: expected " + String.join(" or ", known));
        }
        new PoolFiles(Optional.of(Files.getOwner(existing, LinkOption.NOFOLLOW_LINKS)))
                .write(files.request(), PoolFiles.bytesOf(cluster));
        long end = System.nanoTime()
                + invocation.timeout(ClusterFiles.REQUEST_TIMEOUT).toNanos();
        while (Files.exists(files.request()) && System.nanoTime() - end < 0) {
            Thread.sleep(50);
        }
        boolean isUnanswered = Files.deleteIfExists(files.request());
        if (!files.readChoice().map(Choice::cluster).equals(Optional.of(cluster))) {
            throw new IOException(
                    "the pool was not moved: the controller is not running, or finds no primary in cluster " + cluster
                            + "; see 'journalctl -u quorate-pgbouncer'");
        }
        if (isUnanswered) {
            throw new IOException(
                    "cluster " + cluster
                            + " is chosen, but the controller has not confirmed that the pool reaches its primary: see 'journalctl -u quorate-pgbouncer'");
        }
    }
}
