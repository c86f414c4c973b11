package io.quorate.agent.postgres.config;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigLine;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.StartOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Locates the configuration files that a server used before adoption, in PostgreSQL's order of precedence: the command
 * line, ALTER SYSTEM, the configuration file, and then the default location. The files that initdb created remain in
 * the data directory even if the server never read them.
 */
public final class PreviousConfigFiles {
    private static final String CONFIG = "config_file";
    private static final Set<String> LOCATION_OPTIONS = Set.of(StartOptions.DIRECTORY, CONFIG);
    private static final String START_ONCE =
            "; if the data directory was moved, start and stop the server once in its new location";

    private final ServerFiles files;
    private final Path options;

    public PreviousConfigFiles(ServerFiles files) {
        this.files = files;
        this.options = files.data().resolve("postmaster.opts");
    }

    /**
     * A configuration file that the server probably used.
     *
     * @param file the path, which need not exist
     * @param uncertainty a message that explains why the server may have used another file, or empty if it certainly used
     *     this one
     */
    public record Source(Path file, String uncertainty) {
        boolean isReadable() {
            return uncertainty.isEmpty() && Files.isReadable(file);
        }
    }

    public Source config() throws IOException {
        Source defaultSource = defaultSource("postgresql.conf");
        Optional<ConfigTree.Line> named = last(all(), CONFIG);
        return named.isPresent() ? named(named.get(), defaultSource.file()) : defaultSource;
    }

    /**
     * Locates pg_hba.conf. If the file does not exist, the server must have used another one, because it cannot start
     * without it.
     */
    public Source hba() throws IOException {
        Source found = find("hba_file", "pg_hba.conf");
        return found.uncertainty().isEmpty() && !Files.isReadable(found.file())
                ? new Source(found.file(), "file " + found.file() + " is missing or unreadable")
                : found;
    }

    /** Locates pg_ident.conf. A server can start without this file. */
    public Source ident() throws IOException {
        return find("ident_file", "pg_ident.conf");
    }

    /**
     * Returns the parameters from the command line, other than the locations of these files. They overrode all
     * configuration files.
     */
    public List<ConfigTree.Line> options() throws IOException {
        return all().stream()
                .filter(line -> !LOCATION_OPTIONS.contains(line.content().name()))
                .toList();
    }

    /** Returns all parameters from the last command line, or none if an agent started the server. */
    private List<ConfigTree.Line> all() throws IOException {
        Map<String, String> given = StartOptions.read(options);
        List<ConfigTree.Line> lines = new ArrayList<>();
        if (!isGeneratedByAgent(given.getOrDefault(CONFIG, ""))) {
            given.forEach(
                    (name, value) -> lines.add(new ConfigTree.Line(options, 1, new ConfigLine(name, value, 0, 0))));
        }
        return lines;
    }

    /**
     * Returns true if the configuration file is one that an agent generated. That file disappears with the agent's
     * state directory, but the files that the agent put into the data directory remain.
     */
    private boolean isGeneratedByAgent(String config) throws IOException {
        Optional<Path> file = absolute(config);
        if (file.isPresent() && Files.isReadable(file.get())) {
            return RawText.read(file.get()).startsWith(ManagedConfig.HEADER_PREFIX);
        }
        return file.isPresent()
                && (file.get().equals(files.config())
                        || Files.exists(files.settingsCopy())
                        || new StandingFence(files.data()).isMarked());
    }

    private Source find(String setting, String name) throws IOException {
        Source config = config();
        List<ConfigTree.Line> lines = new ArrayList<>(ConfigTree.linesOf(config.file()));
        lines.addAll(ConfigTree.linesOf(files.data().resolve(ServerFiles.AUTO_CONFIG)));
        lines.addAll(all());
        Source defaultSource = defaultSource(name);
        Optional<ConfigTree.Line> named = last(lines, setting);
        if (named.isPresent()) {
            return named(named.get(), defaultSource.file());
        }
        if (!config.uncertainty().isEmpty()) {
            return new Source(defaultSource.file(), config.uncertainty());
        }
        // The server could not have started without these files, so a missing one was left behind when the data was
        // moved.
        Optional<Path> missing = Files.isReadable(config.file())
                ? lines.stream().flatMap(line -> line.missing().stream()).findFirst()
                : Optional.of(config.file());
        return missing.isPresent()
                ? new Source(
                        defaultSource.file(),
                        "file " + missing.get() + " is missing or unreadable, and it may specify another " + name)
                : defaultSource;
    }

    private static Optional<ConfigTree.Line> last(List<ConfigTree.Line> lines, String setting) {
        return lines.stream()
                .filter(line -> line.content().name().equals(setting))
                .reduce((first, second) -> second);
    }

    private static Source named(ConfigTree.Line line, Path defaultSource) {
        String value = line.content().value();
        Optional<Path> file = absolute(value);
        if (file.isPresent() && Files.isReadable(file.get())) {
            return new Source(file.get(), "");
        }
        return new Source(
                defaultSource,
                line.file() + " sets " + line.content().name() + " = '" + RawText.readable(value) + "', "
                        + (value.startsWith("/")
                                ? "which is not readable on this machine"
                                : "which is relative to the directory in which the server was started"));
    }

    /**
     * Returns the default location of a file: the directory given with -D at the last start, which may contain only
     * configuration.
     */
    private Source defaultSource(String name) throws IOException {
        Path own = files.data().resolve(name);
        String value = last(all(), StartOptions.DIRECTORY)
                .map(line -> line.content().value())
                .orElse("");
        Optional<Path> directory = absolute(value);
        if (directory.isEmpty()) {
            // A relative path is accepted if the server was started from the data directory or its parent.
            boolean isOwn = value.isEmpty() || value.equals(".") || files.data().endsWith(RawText.readable(value));
            return new Source(
                    own,
                    isOwn ? "" : options + " refers to the relative directory " + RawText.readable(value) + START_ONCE);
        }
        if (Files.isDirectory(directory.get())) {
            // If the directory is another data directory, this one is a copy of it.
            boolean hasData = Files.exists(directory.get().resolve("PG_VERSION"))
                    || Files.isSameFile(directory.get(), files.data());
            return new Source(hasData ? own : directory.get().resolve(name), "");
        }
        return new Source(
                own, options + " refers to the directory " + directory.get() + ", which does not exist" + START_ONCE);
    }

    private static Optional<Path> absolute(String raw) {
        try {
            return Optional.of(RawText.readable(raw))
                    .filter(name -> name.startsWith("/"))
                    .map(Path::of);
        } catch (InvalidPathException inThisLocale) {
            return Optional.empty();
        }
    }
}
