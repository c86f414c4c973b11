package io.quorate.agent.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.pki.Authority;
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
final class Changeover {
    private final Path file;
    private volatile Stage stage = Stage.LISTENS;
    /** The persisted stage, at which the next start of the agent begins. */
    private volatile Stage kept = Stage.LISTENS;

    private Changeover(Path file) {
        this.file = file;
    }

    /**
     * Loads the persisted stage. An agent that has used plaintext so far starts by also accepting TLS. An agent that
     * bootstraps a new cluster uses only TLS from the start.
     */
    static Changeover resume(Path stateDirectory, boolean isFounding) throws IOException {
        Changeover changeover = new Changeover(stateDirectory.resolve(Authority.SPOKEN));
        if (isFounding) {
            DurableFiles.ofAgent().makeDirectory(stateDirectory);
            changeover.keep(Stage.DONE);
        }
        // Any other content means that the file is corrupt. Accepting both protocols is always safe.
        changeover.kept = StateFile.ignoreIfDamaged(changeover.file, ISO_8859_1, Changeover::parse)
                .orElse(Stage.LISTENS);
        changeover.stage = changeover.kept;
        return changeover;
    }

    /**
     * Deletes the persisted stage of an agent that uses plaintext. When it is switched to TLS again, the other agents
     * may not be using TLS yet.
     */
    static void forget(Path stateDirectory) throws IOException {
        Path file = stateDirectory.resolve(Authority.SPOKEN);
        if (Files.exists(file)) {
            DurableFiles.ofAgent().delete(file);
        }
    }

    /** Durably stores the stage at which the next start of the agent begins. */
    void keep(Stage next) throws IOException {
        DurableFiles.ofAgent().writeChanged(file, word(next) + "\n");
        kept = next;
    }

    /**
     * Advances to the next stage if the other agents are ready for it. Rejecting plaintext takes effect immediately.
     * Connecting with TLS takes effect at the next start, because Ratis cannot change how it connects while it runs.
     * The agent can safely be stopped at any point.
     *
     * @param others the current stages of all other agents
     * @return false if this agent has to wait for other agents
     */
    boolean goOn(Collection<Stage> others) throws IOException {
        Stage next = stage.next(others);
        if (next == stage) {
            return false;
        }
        keep(next);
        if (stage == Stage.DIALS) {
            stage = next;
        }
        return true;
    }

    Stage stage() {
        return stage;
    }

    /**
     * Returns true until every agent connects with TLS. After that, a plaintext caller cannot be an agent and is
     * rejected.
     */
    boolean takesPlaintext() {
        return kept != Stage.DONE;
    }

    private static Optional<Stage> parse(String text) {
        return Stream.of(Stage.DIALS, Stage.DONE)
                .filter(stage -> word(stage).equals(text.strip()))
                .findFirst();
    }

    private static String word(Stage stage) {
        return stage.name().toLowerCase(Locale.ROOT);
    }
}
