package io.quorate.common.host;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One of several agents on a host, which runs as the systemd unit {@code quorate-agent@NAME}. */
public record Instance(String name) {

    public static final String OPTION = "--instance";
    public static final String VARIABLE = "QUORATE_INSTANCE";

    /** The directory with one subdirectory for the configuration and the secrets of each instance. */
    private static final Path CONFIG_ROOT = Path.of("/etc/quorate/instances");

    private static final String FILE_NAME = "quorate-agent.yaml";

    /**
     * Returns the instance that the option or else the environment selects.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public static Optional<Instance> selected(@Nullable String option, Map<String, String> environment) {
        String name = option == null ? environment.getOrDefault(VARIABLE, "") : option;
        if (option == null && name.isEmpty()) {
            return Optional.empty();
        }
        if (!name.matches("[a-z][a-z0-9-]{0,29}")) {
            throw new IllegalArgumentException(
                    "invalid value \"" + name + "\" for " + (option == null ? VARIABLE : OPTION)
                            + ": expected a lower-case letter followed by at most 29 lower-case letters, digits or hyphens");
        }
        return Optional.of(new Instance(name));
    }

    /** Returns the instance to which an agent configuration file belongs. */
    public static Optional<Instance> ofConfigFile(Path file) {
        Path normal = file.toAbsolutePath().normalize();
        return Optional.ofNullable(normal.getParent())
                .map(Path::getFileName)
                .map(directory -> new Instance(directory.toString()))
                .filter(instance -> instance.configFile().equals(normal));
    }

    /** Returns the instances that are configured on this host, or none if the user may not see them. */
    public static List<Instance> onThisHost() {
        String[] names = InstalledFiles.at(CONFIG_ROOT.toString()).toFile().list();
        return Stream.ofNullable(names)
                .flatMap(Arrays::stream)
                .sorted()
                .map(Instance::new)
                .filter(instance -> Files.exists(instance.configFile()))
                .toList();
    }

    /** Returns a sentence that lists the instances of this host and follows an error message, or an empty string. */
    public static String advice() {
        List<String> names = onThisHost().stream().map(Instance::name).toList();
        return names.isEmpty()
                ? ""
                : ". Select an instance of this host with " + OPTION + ": " + String.join(", ", names);
    }

    public Path configFile() {
        return CONFIG_ROOT.resolve(name).resolve(FILE_NAME);
    }

    /** Returns the default base directory for the state, the Raft log and the data directory. */
    public Path directory() {
        return Path.of("/var/lib/quorate/instances", name);
    }
}
