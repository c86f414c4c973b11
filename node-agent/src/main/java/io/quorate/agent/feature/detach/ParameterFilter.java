package io.quorate.agent.feature.detach;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.repair.LibrarySearchPath;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Comments out restored settings with which the server would not start or accept sessions. They were valid before the
 * adoption, but PostgreSQL may have been upgraded since, and this may be another host.
 */
final class ParameterFilter {
    private static final Set<String> PATHS = Set.of(
            "hba_file",
            "ident_file",
            "ssl_ca_file",
            "ssl_cert_file",
            "ssl_crl_file",
            "ssl_dh_params_file",
            "ssl_key_file");
    private static final Set<String> LIBRARIES =
            Set.of("local_preload_libraries", "session_preload_libraries", "shared_preload_libraries");

    private final ServerContext context;
    private final Path scratch;
    private final Deadline deadline;

    /**
     * Creates a filter.
     *
     * @param scratch a directory without postgresql.auto.conf, in which settings are validated
     */
    ParameterFilter(ServerContext context, Path scratch, Deadline deadline) {
        this.context = context;
        this.scratch = scratch;
        this.deadline = deadline;
    }

    /**
     * Returns the raw text with the unusable settings commented out, and adds a warning for each of them.
     *
     * @param file the file that the text is for
     * @param others the values in files that the text overrides
     */
    String apply(String raw, Path file, ParameterValues others, List<String> report)
            throws IOException, OperationFailed, InterruptedException {
        boolean areAllAccepted = isAccepted(raw);
        StringBuilder text = new StringBuilder();
        for (String line : ConfigText.lines(raw)) {
            Optional<String> name = ConfigText.nameIn(line);
            Optional<String> obstacle = Optional.empty();
            if (name.isPresent()) {
                obstacle = areAllAccepted || isAccepted(line)
                        ? missingOnHost(name.get(), RawText.readable(ConfigText.valueIn(line)), others.with(raw))
                        : Optional.of("this version of PostgreSQL rejects it");
            }
            obstacle.ifPresent(reason -> report.add(
                    "warning: " + name.orElseThrow() + " is commented out in " + file + ", because " + reason));
            text.append(obstacle.isPresent() ? "# " : "").append(line);
        }
        return text.toString();
    }

    /**
     * Adds a warning for each value in the server's own files that does not fit this host. A clone has the files of the
     * adopted host if they were in the data directory. They are the user's, so they are not changed.
     */
    void reportUnusable(ParameterValues values, Path file, List<String> report) throws IOException {
        for (Map.Entry<String, String> setting : values.values().entrySet()) {
            missingOnHost(setting.getKey(), setting.getValue(), values)
                    .ifPresent(reason -> report.add("warning: correct " + setting.getKey() + " in " + file
                            + " before you start the server, because " + reason));
        }
    }

    private boolean isAccepted(String raw) throws IOException, OperationFailed, InterruptedException {
        if (ConfigText.namesIn(raw).isEmpty()) {
            return true;
        }
        Path config = scratch.resolve("trial.conf");
        String location = RawText.of(ConfigText.setting("data_directory", scratch.toString()));
        context.writer().writeForThisRun(config, RawText.bytes(raw + "\n" + location));
        ProgramRun run = context.programs().readConfiguration(config, "wal_level", deadline);
        Files.delete(config);
        if (run.isTimedOut()) {
            throw new OperationFailed("could not validate the restored settings: postgres " + run.summary());
        }
        return run.isSuccess();
    }

    private Optional<String> missingOnHost(String name, String value, ParameterValues all) throws IOException {
        List<String> elements = ParameterValues.elements(value);
        if (PATHS.contains(name) || (name.equals("log_directory") && value.startsWith("/"))) {
            return missingPath(Stream.of(value));
        }
        if (name.equals("unix_socket_directories")) {
            return missingPath(elements.stream().filter(directory -> directory.startsWith("/")));
        }
        if (LIBRARIES.contains(name)) {
            return LibrarySearchPath.beside(context.programs().directory(), all.get("dynamic_library_path", "$libdir"))
                    .flatMap(path -> path.missing(name, value).stream().findFirst())
                    .map(library -> "library " + library + " is not installed");
        }
        if (name.equals("listen_addresses") && !elements.isEmpty() && !hasOwnAddress(elements)) {
            return Optional.of("\"" + value + "\" is not an address of this host");
        }
        return Optional.empty();
    }

    private Optional<String> missingPath(Stream<String> paths) {
        return paths.filter(path -> isMissing(context.files().data(), path))
                .findFirst()
                .map(path -> path + " does not exist on this host");
    }

    /**
     * Returns true if the file certainly does not exist. A file that this process cannot see may still be accessible to
     * the server, through a group such as ssl-cert.
     */
    static boolean isMissing(Path data, String path) {
        try {
            return Files.notExists(data.resolve(path));
        } catch (InvalidPathException inThisLocale) {
            return false;
        }
    }

    /** Returns true if PostgreSQL can listen on at least one of the addresses, which is enough for it to start. */
    private static boolean hasOwnAddress(List<String> hosts) throws IOException {
        for (String host : hosts) {
            if (host.equals("*")) {
                return true;
            }
            for (InetAddress address : resolve(host)) {
                if (address.isAnyLocalAddress()
                        || address.isLoopbackAddress()
                        || NetworkInterface.getByInetAddress(address) != null) {
                    return true;
                }
            }
        }
        return false;
    }

    private static List<InetAddress> resolve(String host) {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException unusable) {
            return List.of();
        }
    }
}
