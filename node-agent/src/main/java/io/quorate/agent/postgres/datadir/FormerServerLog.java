package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Determines where a server that Quorate has not started writes its standard error, so that adoption can keep it. */
public final class FormerServerLog {
    /** The directory that postgresql-common creates, and whose {@code *.log} files its logrotate rule covers. */
    public static final Path DEBIAN_DIRECTORY = Path.of("/var/log/postgresql");

    private static final Set<String> ON = Set.of("on", "true", "yes", "1");

    private FormerServerLog() {}

    /** Returns the destination as a value of {@code postgres.log}, or empty if it is unknown. */
    public static Optional<String> find(Path data) throws IOException {
        Optional<StandardError> running = StandardError.ofServer(data);
        if (running.filter(StandardError::isJournal).isPresent()) {
            return Optional.of(ServerLogConfig.JOURNAL);
        }
        Optional<Path> debian = debianFile(data);
        // An open file with another suffix has been renamed by a rotation.
        return running.flatMap(StandardError::file)
                .filter(open -> debian.isEmpty()
                        || (open.toString().endsWith(".log") && !StandardError.isSameFile(open, debian.get())))
                .or(() -> debian)
                .map(Path::toString);
    }

    /** Returns the file that pg_ctlcluster uses, if the server was last started with a cluster's configuration. */
    private static Optional<Path> debianFile(Path data) throws IOException {
        String config = StartOptions.read(data.resolve("postmaster.opts")).getOrDefault("config_file", "");
        Path directory;
        try {
            directory = Path.of(RawText.readable(config)).getParent();
        } catch (InvalidPathException e) {
            throw new IOException("invalid config_file in " + data.resolve("postmaster.opts"), e);
        }
        if (directory == null || directory.getNameCount() < 2 || !Files.exists(directory.resolve("start.conf"))) {
            return Optional.empty();
        }
        Path link = directory.resolve("log");
        if (Files.isSymbolicLink(link)) {
            return Optional.of(directory.resolve(Files.readSymbolicLink(link)).normalize());
        }
        Path version = directory.getName(directory.getNameCount() - 2);
        return Optional.of(DEBIAN_DIRECTORY.resolve("postgresql-" + version + "-" + directory.getFileName() + ".log"));
    }

    /**
     * Returns a warning for each way in which adoption changes the server's logging.
     *
     * @param parameters the server's parameters by name
     */
    public static List<String> adoptionWarnings(
            ServerFiles files, ServerLogConfig config, Map<String, String> parameters) throws IOException {
        List<String> warnings = new ArrayList<>();
        String future = config.usesJournal()
                ? ServerLogConfig.JOURNAL
                : config.file().orElse(files.log()).toString();
        Optional<String> former = find(files.data());
        boolean isCollected =
                ON.contains(parameters.getOrDefault("logging_collector", "off").toLowerCase(Locale.ROOT));
        if (former.isPresent() && !StandardError.isSameFile(Path.of(former.get()), Path.of(future))) {
            warnings.add("the server log moves from " + former.get() + " to " + future
                    + (Path.of(former.get()).startsWith(files.data())
                            ? ", because a rebuild replaces the files in the data directory"
                            : "; to keep it, set postgres.log to " + former.get()));
        } else if (former.isEmpty()
                && !isCollected
                && config.file().isEmpty()
                && !config.usesJournal()
                && parameters.getOrDefault("log_destination", "stderr").contains("stderr")) {
            warnings.add("the server log moves to " + future
                    + ", unless you set postgres.log to its present file or to journal");
        }
        config.file()
                .flatMap(ServerOutput::whyNotWritable)
                .ifPresent(reason -> warnings.add("the server log " + future + " cannot be opened: " + reason));
        String directory = parameters.getOrDefault("log_directory", "log");
        if (isCollected && (!directory.startsWith("/") || directory.startsWith(files.data() + "/"))) {
            warnings.add(
                    "log_directory (" + directory + ") is inside the data directory, so pg_rewind replaces a former"
                            + " primary's log files with those of the new primary; set it to an absolute path that exists on every node");
        }
        return warnings;
    }
}
