package io.quorate.agent.network.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.pki.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Tracks the stage that this agent has reached in the migration from plaintext to TLS, and persists it across restarts.
 * Thread-safe.
 */
final class TlsMigration {
    private final Path file;
    private volatile TlsMigrationStage stage = TlsMigrationStage.LISTENS;
    /** The persisted stage, at which the next start of the agent begins. */
    private volatile TlsMigrationStage persisted = TlsMigrationStage.LISTENS;

    private TlsMigration(Path file) {
        this.file = file;
    }

    /**
     * Loads the persisted stage. An agent that has used plaintext so far starts by also accepting TLS. An agent that
     * bootstraps a new cluster uses only TLS from the start.
     */
    static TlsMigration resume(Path stateDirectory, boolean isBootstrap) throws IOException {
        TlsMigration migration = new TlsMigration(stateDirectory.resolve(CertificateAuthority.TLS_MARKER));
        if (isBootstrap) {
            DurableFiles.ofAgent().makeDirectory(stateDirectory);
            migration.persist(TlsMigrationStage.DONE);
        }
        Optional<TlsMigrationStage> stored = StateFile.ignoreIfDamaged(migration.file, ISO_8859_1, TlsMigration::parse);
        if (stored.isPresent()) {
            migration.persisted = stored.get();
        } else if (Files.exists(stateDirectory.resolve("tls").resolve(LocalTransport.OPERATOR_FILE))) {
            // The stage is lost, but only an agent that has completed the migration writes this certificate.
            migration.persist(TlsMigrationStage.DONE);
        }
        migration.stage = migration.persisted;
        return migration;
    }

    /**
     * Deletes the persisted stage of an agent that uses plaintext. When it is switched to TLS again, the other agents
     * may not be using TLS yet.
     */
    static void forget(Path stateDirectory) throws IOException {
        Path file = stateDirectory.resolve(CertificateAuthority.TLS_MARKER);
        if (Files.exists(file)) {
            DurableFiles.ofAgent().delete(file);
        }
    }

    /** Durably stores the stage at which the next start of the agent begins. */
    void persist(TlsMigrationStage next) throws IOException {
        DurableFiles.ofAgent().writeChanged(file, fileText(next) + "\n");
        persisted = next;
    }

    /**
     * Advances to the next stage if the other agents are ready for it. Rejecting plaintext takes effect immediately.
     * Connecting with TLS takes effect at the next start, because Ratis cannot change how it connects while it runs.
     * The agent can safely be stopped at any point.
     *
     * @param others the current stages of all other agents
     * @return false if this agent has to wait for other agents
     */
    boolean advance(Collection<TlsMigrationStage> others) throws IOException {
        TlsMigrationStage next = stage.next(others);
        if (next == stage) {
            return false;
        }
        persist(next);
        if (stage == TlsMigrationStage.DIALS) {
            stage = next;
        }
        return true;
    }

    TlsMigrationStage stage() {
        return stage;
    }

    /**
     * Returns true until every agent connects with TLS. After that, a plaintext caller cannot be an agent and is
     * rejected.
     */
    boolean acceptsPlaintext() {
        return persisted != TlsMigrationStage.DONE;
    }

    private static Optional<TlsMigrationStage> parse(String text) {
        return Stream.of(TlsMigrationStage.LISTENS, TlsMigrationStage.DIALS, TlsMigrationStage.DONE)
                .filter(stage -> fileText(stage).equals(text.strip()))
                .findFirst();
    }

    private static String fileText(TlsMigrationStage stage) {
        return stage.name().toLowerCase(Locale.ROOT);
    }
}
