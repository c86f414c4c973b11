package io.quorate.client.invocation;

import io.quorate.client.Access;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the file that says who asks: the one that was named, else the person's own, else on a node that of its agent. */
public final class AccessChoice {
    /** In the place of a file: ask without, whatever lies around. */
    private static final String NONE = "none";

    private static final String OF_AGENT = "tls/operator.pem";

    /** Where a node has its agent's file; everybody can see that it is there. */
    static final Path OF_NODE = Path.of("/etc/quorate");

    private AccessChoice() {}

    /**
     * @param typed after {@code --access}; null when nothing was
     * @return empty for plaintext
     * @throws Mistake if the file that was named cannot be used
     */
    static Optional<Access> read(@Nullable String typed, Map<String, String> environment) {
        Optional<Path> file = find(typed, environment);
        try {
            return file.isPresent() ? Optional.of(Access.read(file.get())) : Optional.empty();
        } catch (NoSuchFileException e) {
            throw new Mistake(origin(typed, environment) + e.getMessage() + " is not there");
        } catch (AccessDeniedException e) {
            throw new Mistake(origin(typed, environment) + e.getMessage()
                    + " belongs to another user: run this as that user, or take a file of your own"
                    + " (quorate-agent access NAME, on a node)");
        } catch (IOException e) {
            throw new Mistake(origin(typed, environment) + e.getMessage());
        }
    }

    /** Nothing for a file that was found where such files usually are. */
    private static String origin(@Nullable String typed, Map<String, String> environment) {
        if (typed != null) {
            return "--access: ";
        }
        return environment.getOrDefault(GlobalOptions.ACCESS_VARIABLE, "").isEmpty()
                ? ""
                : GlobalOptions.ACCESS_VARIABLE + ": ";
    }

    private static Optional<Path> find(@Nullable String typed, Map<String, String> environment) {
        String named = typed == null ? environment.getOrDefault(GlobalOptions.ACCESS_VARIABLE, "") : typed;
        if (named.equals(NONE)) {
            return Optional.empty();
        }
        if (!named.isEmpty()) {
            return Optional.of(Path.of(named));
        }
        String told = environment.getOrDefault("HOME", "");
        String home = told.isEmpty() ? "/nonexistent" : told;
        Path own = Path.of(home, ".config/quorate/access.pem");
        if (Files.isReadable(own)) {
            return Optional.of(own);
        }
        // One that belongs to the agent's user alone is none of this person's.
        Path ofAgent =
                AgentFile.stateDirectory(OF_NODE.resolve("quorate-agent.yaml")).resolve(OF_AGENT);
        return Files.isReadable(ofAgent) ? Optional.of(ofAgent) : Optional.empty();
    }

    /** Why there is no file on a machine where nobody should have to name one; nothing where {@code directory} is not there. */
    static String adviceOnNode(Path directory) {
        return Files.isDirectory(directory)
                ? ". On a node its agent names them, to root and the agent's user, from the founding of the cluster on:"
                        + " 'systemctl status quorate-agent' tells what it waits for. With 'transport: plaintext' nobody does"
                : "";
    }

    /** Whether this run may need TLS; decided before anything is parsed, because the JVM's TLS is made ready once. */
    public static boolean mayBeNeeded(Map<String, String> environment, String... arguments) {
        for (String argument : arguments) {
            if (argument.startsWith("--access")) {
                return true;
            }
        }
        return find(null, environment).isPresent();
    }
}
