package io.quorate.agent.feature.backup;

import static io.quorate.agent.postgres.archive.BackedUpServer.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.engine.BackupPlanValidation;
import io.quorate.agent.feature.backup.model.VerificationNotPossible;
import io.quorate.agent.postgres.archive.BackedUpServer;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.consensus.needs.Requires;
import io.quorate.consensus.needs.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what one node reports about a real S3 server that is misconfigured, down, silent or slow. */
@Tag("slow")
@Tag("backup")
@Requires(tools = {"seaweedfs", "openssl"})
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class ObjectStoreIT {
    private static final Duration PROMPT = Duration.ofSeconds(15);
    private static final String STORE = "s3 bucket \"backups\" at localhost";

    private BackedUpServer server;
    private S3Server store;

    @BeforeEach
    void start() throws IOException {
        server = new BackedUpServer(1);
        store = new S3Server(server.directory("s3"));
        store.start();
        server.startWithoutStanza(store.pgBackRestOptions());
    }

    @AfterEach
    void stop() throws IOException {
        try {
            store.close();
        } finally {
            server.close();
        }
    }

    private Optional<String> obstacle() throws InterruptedException {
        return new BackupPlanValidation(server.primary.server().context(), server.plan)
                .obstacle(Deadline.afterIdleProgram(LIMIT));
    }

    /** Returns the error of a setup whose configuration file has a mistake. */
    private String errorWith(String correct, String wrong) throws IOException, InterruptedException {
        Files.writeString(
                server.config,
                "[global]\nlog-level-file=off\n" + store.pgBackRestOptions().replaceFirst(correct, wrong));
        long start = System.nanoTime();
        String error = obstacle().orElseThrow();
        assertThat(Duration.ofNanos(System.nanoTime() - start)).as(error).isLessThan(PROMPT);
        assertThat(error).doesNotContain(S3Server.KEY, S3Server.SECRET, "\n");
        return error;
    }

    @Test
    void a_setup_reports_the_first_error_within_seconds() throws Exception {
        assertThat(errorWith("endpoint=localhost", "endpoint=s3.invalid"))
                .contains("at s3.invalid", "unable to get address");
        assertThat(errorWith(S3Server.SECRET, S3Server.SECRET + "2")).contains(STORE, "403", "SignatureDoesNotMatch");
        assertThat(errorWith("bucket=backups", "bucket=other")).contains("404", "NoSuchBucket");
        assertThat(errorWith("repo1-storage-ca-file=.*", "")).contains(STORE, "unable to verify certificate");
        store.freeze();
        assertThat(errorWith("", "")).contains(STORE, "no answer within 10", "waiting for read", "repository.timeout");
        store.stop();
        assertThat(errorWith("", "")).contains(STORE, "localhost:" + store.port(), "Connection refused");
    }

    @Test
    void a_store_that_needs_seconds_for_an_answer_is_accepted() throws Exception {
        store.freeze();
        FutureTask<Boolean> thawed = new FutureTask<>(() -> {
            store.thaw();
            return true;
        });
        CompletableFuture.delayedExecutor(8, TimeUnit.SECONDS).execute(thawed);

        assertThat(obstacle()).isEmpty();
        assertThat(thawed.get()).isTrue();
    }

    @Test
    void no_operation_waits_for_minutes_in_an_outage() throws Exception {
        assertThat(server.backups().createStanza(server.plan, LIMIT)).startsWith("created stanza");
        server.awaitArchiver();
        assertThat(server.backUp("full")).startsWith("created backup");
        store.stop();

        List<Callable<?>> operations = List.of(
                server::list,
                server::inspectAtOnce,
                () -> server.backUp("incr"),
                () -> server.backups().contents(server.plan, LIMIT),
                () -> server.backups().createStanza(server.plan, LIMIT));
        for (Callable<?> operation : operations) {
            long start = System.nanoTime();
            assertThatThrownBy(operation::call).hasMessageContainingAll(STORE, "unable to connect");
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(PROMPT);
        }
        assertThatThrownBy(server::verify)
                .isInstanceOf(VerificationNotPossible.class)
                .hasMessageContaining(STORE);
        assertThat(server.backups().ownFailedVerification()).isEmpty();
    }
}
