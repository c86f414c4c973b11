package io.quorate.agent.postgres.config;

import io.quorate.agent.fencing.StandingFence;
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
 * Where a server had its configuration before it came under Quorate, as PostgreSQL finds it: by the command line, then by ALTER SYSTEM, then by
 * its file, then beside that. The files that initdb has made lie in the data directory also where the server never read them.
 */
public final class FormerFiles {
    private static final String CONFIG = "config_file";
    private static final Set<String> PLACES = Set.of(StartOptions.DIRECTORY, CONFIG);
    private static final String START_ONCE = "; if the data were moved, start the server there once and stop it";

    private final ServerFiles files;
    private final Path options;

    public FormerFiles(ServerFiles files) {
        this.files = files;
        this.options = files.data().resolve("postmaster.opts");
    }

    /**
     * @param file need not exist
     * @param doubt why the server may have had another one, for people; empty when it had this one
     */
    public record Source(Path file, String doubt) {
        boolean isReadable() {
            return doubt.isEmpty() && Files.isReadable(file);
        }
    }

    public Source config() throws IOException {
        Source standard = standard("postgresql.conf");
        Optional<ConfigTree.Line> named = last(all(), CONFIG);
        return named.isPresent() ? named(named.get(), standard.file()) : standard;
    }

    /** Where there is no such file, the server had another one: it does not start without. */
    public Source hba() throws IOException {
        Source found = find("hba_file", "pg_hba.conf");
        return found.doubt().isEmpty() && !Files.isReadable(found.file())
                ? new Source(found.file(), "there is no " + found.file() + " that can be read")
                : found;
    }

    /** The server starts without one. */
    public Source ident() throws IOException {
        return find("ident_file", "pg_ident.conf");
    }

    /** What the command line set besides the places of these files; it won over all of them. */
    public List<ConfigTree.Line> options() throws IOException {
        return all().stream()
                .filter(line -> !PLACES.contains(line.content().name()))
                .toList();
    }

    /** None of a start by an agent. */
    private List<ConfigTree.Line> all() throws IOException {
        Map<String, String> given = StartOptions.read(options);
        List<ConfigTree.Line> lines = new ArrayList<>();
        if (!isAgents(given.getOrDefault(CONFIG, ""))) {
            given.forEach(
                    (name, value) -> lines.add(new ConfigTree.Line(options, 1, new ConfigLine(name, value, 0, 0))));
        }
        return lines;
    }

    /** Its file goes with the agent's state directory; what the agent has put into the data directory stays. */
    private boolean isAgents(String config) throws IOException {
        Optional<Path> file = absolute(config);
        if (file.isPresent() && Files.isReadable(file.get())) {
            return RawText.read(file.get()).startsWith(ManagedConfig.FIRST_WORDS);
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
        Source standard = standard(name);
        Optional<ConfigTree.Line> named = last(lines, setting);
        if (named.isPresent()) {
            return named(named.get(), standard.file());
        }
        if (!config.doubt().isEmpty()) {
            return new Source(standard.file(), config.doubt());
        }
        // Without one of these the server did not start: something has not come along.
        Optional<Path> missing = Files.isReadable(config.file())
                ? lines.stream().flatMap(line -> line.missing().stream()).findFirst()
                : Optional.of(config.file());
        return missing.isPresent()
                ? new Source(
                        standard.file(),
                        "there is no " + missing.get() + " that can be read, which may name another " + name)
                : standard;
    }

    private static Optional<ConfigTree.Line> last(List<ConfigTree.Line> lines, String setting) {
        return lines.stream()
                .filter(line -> line.content().name().equals(setting))
                .reduce((first, second) -> second);
    }

    private static Source named(ConfigTree.Line line, Path standard) {
        String value = line.content().value();
        Optional<Path> file = absolute(value);
        if (file.isPresent() && Files.isReadable(file.get())) {
            return new Source(file.get(), "");
        }
        return new Source(
                standard,
                line.file() + " says " + line.content().name() + " = '" + RawText.readable(value) + "', "
                        + (value.startsWith("/")
                                ? "which cannot be read here"
                                : "which depends on where the server was started"));
    }

    /** In the directory that the server was started with, which may hold its configuration alone. */
    private Source standard(String name) throws IOException {
        Path own = files.data().resolve(name);
        String value = last(all(), StartOptions.DIRECTORY)
                .map(line -> line.content().value())
                .orElse("");
        Optional<Path> directory = absolute(value);
        if (directory.isEmpty()) {
            // Somebody was beside it, or in it.
            boolean isOwn = value.isEmpty() || value.equals(".") || files.data().endsWith(RawText.readable(value));
            return new Source(
                    own, isOwn ? "" : options + " names the directory " + RawText.readable(value) + START_ONCE);
        }
        if (Files.isDirectory(directory.get())) {
            // Another data directory is the one that this is a copy of.
            boolean hasData = Files.exists(directory.get().resolve("PG_VERSION"))
                    || Files.isSameFile(directory.get(), files.data());
            return new Source(hasData ? own : directory.get().resolve(name), "");
        }
        return new Source(
                own, options + " names the directory " + directory.get() + ", which is not there" + START_ONCE);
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
