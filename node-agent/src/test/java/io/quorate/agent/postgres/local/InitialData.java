package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A data directory from initdb, created once for all tests of this JVM, because copying it takes a tenth of the time.
 * All copies belong to the same database system.
 */
final class InitialData {
    private static Optional<Path> template = Optional.empty();

    private InitialData() {}

    /** Gives an empty node the state that {@link PostgresServer#initialise} would leave. */
    static synchronized void makeFor(TestServer node) throws IOException {
        Path data = node.settings().data();
        if (template.isPresent()) {
            copy(template.get(), data);
            Path state = Files.createDirectories(node.settings().state());
            FileOwner.of(data).assignTo(state);
        } else {
            node.done(node.server().initialise(TestServers.OPERATION_LIMIT));
            Path home = TestServers.newRoot();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> TestServers.delete(home)));
            copy(data, home.resolve("data"));
            template = Optional.of(home.resolve("data"));
        }
    }

    /** Copies a directory, preserving owners and modes. */
    private static void copy(Path from, Path to) throws IOException {
        try {
            ProgramRun run = new Programs()
                    .run(List.of("cp", "-a", from.toString(), to.toString()), Map.of(), TestServers.OPERATION_LIMIT);
            assertThat(run.isSuccess()).as(run.summary()).isTrue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while data was copied", e);
        }
    }
}
