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

/** The stage that this agent has reached, kept over its restarts. Thread-safe. */
final class Changeover {
    private final Path file;
    private volatile Stage stage = Stage.LISTENS;
    /** With which the next start begins. */
    private volatile Stage kept = Stage.LISTENS;

    private Changeover(Path file) {
        this.file = file;
    }

    /** Where it was left. An agent that has spoken plaintext so far begins to listen; one that has spoken to nobody speaks TLS only. */
    static Changeover resume(Path stateDirectory, boolean isFounding) throws IOException {
        Changeover changeover = new Changeover(stateDirectory.resolve(Authority.SPOKEN));
        if (isFounding) {
            DurableFiles.ofAgent().makeDirectory(stateDirectory);
            changeover.keep(Stage.DONE);
        }
        // A text that says neither is damaged: to listen to both is always safe.
        changeover.kept = StateFile.ignoreIfDamaged(changeover.file, ISO_8859_1, Changeover::parse)
                .orElse(Stage.LISTENS);
        changeover.stage = changeover.kept;
        return changeover;
    }

    /** For an agent that speaks plaintext: when it is to speak TLS again, the others may not do so yet. */
    static void forget(Path stateDirectory) throws IOException {
        Path file = stateDirectory.resolve(Authority.SPOKEN);
        if (Files.exists(file)) {
            DurableFiles.ofAgent().delete(file);
        }
    }

    /** The next start begins with this stage. Durable when it returns. */
    void keep(Stage next) throws IOException {
        DurableFiles.ofAgent().writeChanged(file, word(next) + "\n");
        kept = next;
    }

    /**
     * Goes on to the next stage, if the others are ready for it: to refuse plaintext at once, to dial TLS with the next start, for Ratis has one way
     * to dial for each. Whoever ends the agent meanwhile does no harm.
     *
     * @param others all other agents, as they are now
     * @return false when it has to wait for others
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

    /** When every agent dials TLS, who still does without is a stranger. */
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
