package io.quorate.agent.feature.backup.restore;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rejoin.LinkedDirectories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The directory of an {@link IsolatedCopy}. A marker file shows that its contents may be deleted. */
record CopyDirectory(Path path) {
    private static final String MARKER = "quorate-copy";

    /** Leaves enough of the 107 bytes of a socket address for {@code /socket/.s.PGSQL.50433}. */
    private static final int MAX_PATH_BYTES = 85;

    /** Checks that the directory is empty or holds an earlier copy, and is not among the files of a node or a repository. */
    void requireSuitable(Optional<ServerConfig> node, Optional<String> repository) throws IOException, OperationFailed {
        if (path.toString().getBytes(StandardCharsets.UTF_8).length > MAX_PATH_BYTES
                || path.toString().matches("(?s).*[,\"$`\\\\\\n].*")) {
            throw invalid("a path of at most " + MAX_PATH_BYTES + " bytes without , \" $ ` and \\, because it holds a"
                    + " Unix socket");
        }
        if (Files.exists(path) && (!Files.isDirectory(path) || (!isClaimed() && !DataDirectoryProbe.isEmpty(path)))) {
            throw invalid("a directory that is empty or does not exist");
        }
        Path real = real(path);
        for (Path above = real.getParent(); above != null; above = above.getParent()) {
            if (Files.exists(above.resolve("PG_VERSION"))) {
                throw invalid("a directory outside the data directory " + above);
            }
        }
        List<Path> used = new ArrayList<>();
        repository.map(Path::of).ifPresent(used::add);
        if (node.isPresent()) {
            Path data = node.get().data().toAbsolutePath();
            used.addAll(List.of(data, node.get().state(), node.get().reserved().directory()));
            used.addAll(LinkedDirectories.targets(data));
            if (real.toString().startsWith(real(data.resolveSibling(".")).resolve(data.getFileName()) + ".")) {
                throw invalid("another name, because the agent manages the directories " + data + ".*");
            }
            if (real(data).startsWith(real)) {
                throw invalid("a directory that does not contain " + data);
            }
        }
        for (Path other : used) {
            if (real.startsWith(real(other))) {
                throw invalid("a directory outside " + other + ", which is in use");
            }
        }
        if (!Files.isWritable(Volume.existing(path))) {
            String user = System.getProperty("user.name");
            throw new OperationFailed("user " + user + " cannot write to " + Volume.existing(path)
                    + ": create the directory with 'install -d -m 700 -o " + user + " " + path + "'");
        }
    }

    /** Resolves the symbolic links of a path that need not exist. */
    private static Path real(Path path) throws IOException {
        Path absolute = path.toAbsolutePath().normalize();
        Path existing = Volume.existing(absolute);
        return existing.toRealPath().resolve(existing.relativize(absolute));
    }

    private OperationFailed invalid(String expected) {
        return new OperationFailed("invalid value \"" + path + "\" for DIRECTORY: expected " + expected);
    }

    private boolean isClaimed() {
        return Files.isRegularFile(path.resolve(MARKER));
    }

    void requireClaimed() throws OperationFailed {
        if (!isClaimed()) {
            throw invalid("a directory that 'quorate-agent restore-copy' or 'rehearse' has created");
        }
    }

    void claim(DurableFiles writer) throws IOException {
        writer.makeDirectory(path);
        writer.write(path.resolve(MARKER), "An isolated copy. Delete it with quorate-agent restore-copy --remove.\n");
    }

    /** Removes the marker, and the directory unless it has files of the operator. Returns a message for the operator. */
    String release(DurableFiles writer) throws IOException {
        writer.delete(path.resolve(MARKER));
        try (Stream<Path> entries = Files.list(path)) {
            List<String> left = entries.map(entry -> String.valueOf(entry.getFileName()))
                    .sorted()
                    .toList();
            if (!left.isEmpty()) {
                return "removed the copy; other files remain in " + path + ": " + String.join(", ", left);
            }
        }
        // A mount point cannot be removed, and neither can a directory that root has created for the copy.
        return path.toFile().delete() ? "removed the copy in " + path : "removed the copy; " + path + " is empty";
    }
}
