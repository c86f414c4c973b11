package io.quorate.client.invocation;

import io.quorate.client.Access;
import io.quorate.client.AccessFile;
import io.quorate.common.LocalApi;
import io.quorate.common.host.FailureText;
import io.quorate.common.host.InstalledFiles;
import io.quorate.common.host.Instance;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Locates the client certificate file. It uses the file that was specified explicitly, or else the user's own file, or
 * else, on a node, the file that the agent provides.
 */
public final class AccessFileLocator {
    /** The value that selects plaintext connections, even if a client certificate file exists. */
    private static final String NONE = "none";

    private static final String AGENT_CERTIFICATE_FILE = "tls/" + LocalApi.CERTIFICATE_FILE;

    /** The directory of the agent configuration file on a node. Every user can check whether it exists. */
    static final Path CONFIG_DIRECTORY = InstalledFiles.at("/etc/quorate");

    private AccessFileLocator() {}

    /**
     * Locates and reads the client certificate file.
     *
     * @param option the value of {@code --access}; null if the option was not given
     * @return the file, or empty for plaintext
     * @throws UsageException if the file cannot be used
     */
    static Optional<AccessFile> read(@Nullable String option, Map<String, String> environment) {
        Optional<Path> file = find(option, environment);
        try {
            return file.isPresent() ? Optional.of(AccessFile.read(file.get())) : Optional.empty();
        } catch (NoSuchFileException e) {
            throw new UsageException(origin(option, environment) + "file " + e.getMessage() + " does not exist");
        } catch (AccessDeniedException e) {
            throw new UsageException(origin(option, environment) + "could not read file " + e.getMessage()
                    + ": permission denied. Run this command as the owner of the file, or create your own file"
                    + " by running 'quorate-agent access NAME' on a node");
        } catch (IOException e) {
            throw new UsageException(origin(option, environment) + FailureText.of(e));
        }
    }

    /**
     * Parses the keys of a file that {@link #read} returned for the same option and environment.
     *
     * @throws UsageException if they are invalid
     */
    static Access credentials(AccessFile file, @Nullable String option, Map<String, String> environment) {
        try {
            return file.credentials();
        } catch (IOException e) {
            throw new UsageException(origin(option, environment) + FailureText.of(e));
        }
    }

    /**
     * Returns the option or variable that specified the file, as a message prefix. The prefix is empty for a file in a
     * default location.
     */
    private static String origin(@Nullable String option, Map<String, String> environment) {
        if (option != null) {
            return "--access: ";
        }
        return environment.getOrDefault(GlobalOptions.ACCESS_VARIABLE, "").isEmpty()
                ? ""
                : GlobalOptions.ACCESS_VARIABLE + ": ";
    }

    private static Optional<Path> find(@Nullable String option, Map<String, String> environment) {
        String named = option == null ? environment.getOrDefault(GlobalOptions.ACCESS_VARIABLE, "") : option;
        if (named.equals(NONE)) {
            return Optional.empty();
        }
        if (!named.isEmpty()) {
            return Optional.of(Path.of(named));
        }
        Optional<Instance> instance = instance(null, environment);
        if (instance.isPresent()) {
            return Optional.of(fileOf(instance.get()));
        }
        String homeVariable = environment.getOrDefault("HOME", "");
        String home = homeVariable.isEmpty() ? "/nonexistent" : homeVariable;
        Path own = Path.of(home, ".config/quorate/access.pem");
        if (Files.isReadable(own)) {
            return Optional.of(own);
        }
        // Skip the certificate file of the local agent if the current user may not read it.
        Path agentFile = AgentConfigFile.stateDirectory(CONFIG_DIRECTORY.resolve("quorate-agent.yaml"))
                .resolve(AGENT_CERTIFICATE_FILE);
        return Files.isReadable(agentFile) ? Optional.of(agentFile) : Optional.empty();
    }

    /** Returns the instance that the option or else the environment selects. */
    static Optional<Instance> instance(@Nullable String option, Map<String, String> environment) {
        try {
            return Instance.selected(option, environment);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the file that the instance provides. There is no fallback, because any other file is for another cluster. */
    private static Path fileOf(Instance instance) {
        if (!Files.isReadable(instance.configFile())) {
            throw new UsageException("could not read " + instance.configFile()
                    + ": check the name of the instance, and run this command as root or as the agent's user"
                    + Instance.advice());
        }
        Path file = AgentConfigFile.stateDirectory(
                        instance.configFile(), instance.directory().resolve("state"))
                .resolve(AGENT_CERTIFICATE_FILE);
        if (Files.notExists(file)) {
            throw new UsageException("file " + file + " does not exist: run 'systemctl status quorate-agent@"
                    + instance.name() + "' to see what the agent is waiting for");
        }
        return file;
    }

    private static boolean selectsInstance(Map<String, String> environment, String... arguments) {
        for (String argument : arguments) {
            if (argument.startsWith(Instance.OPTION)) {
                return true;
            }
        }
        return !environment.getOrDefault(Instance.VARIABLE, "").isEmpty();
    }

    /**
     * Returns a hint that explains why no client certificate file was found on a node, where one is normally provided.
     * Returns an empty string if {@code directory} does not exist.
     */
    static String adviceOnNode(Path directory) {
        return Files.isDirectory(directory)
                ? ". On a node, the agent provides the endpoints to root and the agent's user once the cluster has been created;"
                        + " run 'systemctl status quorate-agent' to see what it is waiting for. With 'transport: plaintext', you must always specify them"
                : "";
    }

    /** Returns false if the environment disables the local socket, or chooses endpoints or credentials without enabling it. */
    static boolean allowsSocket(Map<String, String> environment) {
        String mode = environment.getOrDefault(GlobalOptions.SOCKET_VARIABLE, "");
        boolean isDefault = environment
                        .getOrDefault(GlobalOptions.ENDPOINTS_VARIABLE, "")
                        .isBlank()
                && environment.getOrDefault(GlobalOptions.ACCESS_VARIABLE, "").isEmpty();
        return mode.isEmpty() ? isDefault : mode.equals("on");
    }

    /**
     * Returns true if this run may need TLS. This is decided before the arguments are parsed, because the JVM
     * initializes TLS only once.
     */
    public static boolean mayBeNeeded(Map<String, String> environment, String... arguments) {
        for (String argument : arguments) {
            if (argument.startsWith("--access")) {
                return true;
            }
        }
        return selectsInstance(environment, arguments)
                || find(null, environment).isPresent();
    }
}
