package io.quorate.client.pool;

import io.quorate.client.Access;
import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Replaces the controller's client certificate file before it expires. The agents decide when that is due. */
final class CertificateRenewal implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofHours(1);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final KnownAgents agents;
    private final Consumer<String> log;
    /** Has its own thread, because a slow call must not delay a change of primary. */
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

    CertificateRenewal(KnownAgents agents, Consumer<String> log) {
        this.agents = agents;
        this.log = log;
    }

    void start(Path file) {
        Future<?> _ = thread.scheduleWithFixedDelay(
                () -> {
                    try {
                        renew(file.toRealPath());
                    } catch (IOException | RuntimeException e) {
                        if (!thread.isShutdown()) {
                            log.accept("could not check whether " + file + " must be renewed, will retry in an hour: "
                                    + FailureText.of(e));
                        }
                    }
                },
                0,
                INTERVAL.toSeconds(),
                TimeUnit.SECONDS);
    }

    private void renew(Path file) throws IOException {
        if (!Files.isWritable(file.resolveSibling("."))) {
            throw new IOException("user " + System.getProperty("user.name")
                    + " cannot write to its directory; move it next to the databases file");
        }
        String before = PoolFiles.read(file);
        String successor = request(file);
        // An operator may have installed another certificate in the meantime.
        if (!successor.isEmpty() && PoolFiles.read(file).equals(before)) {
            PoolFiles.OWN.write(file, successor);
            // The cluster lists a certificate at its first use.
            var _ = request(file);
            log.accept("renewed the client certificate in " + file);
        }
    }

    private String request(Path file) throws IOException {
        try (ClusterClient client = new ClusterClient(agents.all(), Access.read(file))) {
            Outcome<String> outcome = client.renewCertificate(TIMEOUT);
            if (outcome instanceof Outcome.Done<String> done) {
                return done.value();
            }
            throw new IOException(outcome.obstacle().orElseThrow());
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
