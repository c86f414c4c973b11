package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A server of postgresql-common, with its configuration in {@code ROOT/VERSION/NAME}. Debian's tools, including the script that deletes the
 * data when a package is purged, know a server by its postgresql.conf. Renaming that file unregisters the server.
 */
public record DebianServer(Path root, String version, String name) {
    /** Returns the directory of all configurations, which need not exist. Debian's tools use the same variable. */
    public static Path defaultRoot() {
        return Path.of(System.getenv().getOrDefault("PG_CLUSTER_CONF_ROOT", "/etc/postgresql"));
    }

    /** Returns all servers, whether or not they are registered. */
    public static List<DebianServer> all(Path root) throws IOException {
        List<DebianServer> servers = new ArrayList<>();
        for (Path version : entries(root)) {
            entries(version).stream()
                    .filter(Files::isDirectory)
                    .forEach(directory -> servers.add(new DebianServer(
                            root, version.toFile().getName(), directory.toFile().getName())));
        }
        return servers;
    }

    /** Returns the servers of any version whose configuration names this data directory. */
    public static List<DebianServer> of(Path root, Path data) throws IOException {
        List<DebianServer> servers = new ArrayList<>();
        for (DebianServer server : all(root)) {
            String directory = server.parameter("data_directory").orElse("");
            if (directory.startsWith("/")
                    && Files.exists(Path.of(directory))
                    && Files.isSameFile(Path.of(directory), data)) {
                servers.add(server);
            }
        }
        return servers;
    }

    public Path directory() {
        return root.resolve(version).resolve(name);
    }

    public Path config() {
        return directory().resolve("postgresql.conf");
    }

    public Path unregisteredConfig() {
        return directory().resolve("postgresql.conf.quorate");
    }

    public boolean isRegistered() {
        return Files.exists(config());
    }

    /** Returns false if a major upgrade has replaced the data since this server was created. */
    public boolean hasVersionOf(Path data) {
        return DataDirectoryProbe.majorVersion(data).map(String::valueOf).equals(Optional.of(version));
    }

    public Optional<String> parameter(String parameter) throws IOException {
        return ConfigTree.linesOf(isRegistered() ? config() : unregisteredConfig()).stream()
                .filter(line -> line.content().name().equals(parameter))
                .reduce((first, last) -> last)
                .map(line -> RawText.readable(line.content().value()));
    }

    /** Lists a directory of the host, which may be missing or unreadable. */
    public static List<Path> entries(Path directory) throws IOException {
        if (!Files.isDirectory(directory) || !Files.isReadable(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }
}
