package io.quorate.agent.feature.detach;

import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.RawText;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/**
 * Changes files in the data directory during a detach, and keeps their previous contents in the state directory for
 * {@code detach-data --undo}. The same directory holds the report and the script for the operator.
 */
final class DetachChanges {
    private static final String PREVIOUS = ".previous";
    private static final String ABSENT = ".absent";

    private final ServerContext context;
    private final Path directory;

    DetachChanges(ServerContext context) {
        this.context = context;
        this.directory = context.files().state().resolve("detach");
    }

    /** Forgets an earlier detach, whose data may have been replaced since. */
    void begin() throws IOException {
        clear();
        context.writer().makeDirectory(directory);
    }

    /** Returns the path of a file that is needed only until the operator has completed the detach. */
    Path file(String name) {
        return directory.resolve(name);
    }

    /** Replaces or creates a file in the data directory. */
    void write(String name, String raw) throws IOException {
        Path file = save(name);
        context.writer().write(file, RawText.bytes(raw));
        applyGroupAccess(file);
    }

    /** Removes a file from the data directory, if it exists. */
    void delete(String name) throws IOException {
        context.writer().delete(save(name));
    }

    /** Lets the group read the file if the server allows group access, because a backup tool may rely on that. */
    void applyGroupAccess(Path file) throws IOException {
        if (Files.getPosixFilePermissions(context.files().data()).contains(PosixFilePermission.GROUP_READ)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        }
    }

    private Path save(String name) throws IOException {
        Path file = context.files().data().resolve(name);
        if (DataDirectoryProbe.exists(file)) {
            context.writer().write(file(name + PREVIOUS), SmallFiles.readAllBytes(file));
        } else {
            context.writer().write(file(name + ABSENT), "");
        }
        return file;
    }

    /** Returns every changed file to its state before the detach. This method is idempotent. */
    void revert() throws IOException {
        if (!DataDirectoryProbe.exists(directory)) {
            return;
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                String name = String.valueOf(entry.getFileName());
                if (name.endsWith(PREVIOUS)) {
                    context.writer().write(original(name, PREVIOUS), SmallFiles.readAllBytes(entry));
                    applyGroupAccess(original(name, PREVIOUS));
                } else if (name.endsWith(ABSENT)) {
                    context.writer().delete(original(name, ABSENT));
                }
            }
        }
        clear();
    }

    private Path original(String name, String suffix) {
        return context.files().data().resolve(name.substring(0, name.length() - suffix.length()));
    }

    private void clear() throws IOException {
        if (DataDirectoryProbe.exists(directory)) {
            FileTree.remove(directory);
        }
    }

    void saveReport(List<String> lines) throws IOException {
        context.writer().write(report(), String.join("\n", lines) + "\n");
    }

    /** Returns the report of the last detach, or no lines if there was none or an earlier version performed it. */
    List<String> savedReport() throws IOException {
        return DataDirectoryProbe.exists(report()) ? SmallFiles.readAllLines(report()) : List.of();
    }

    private Path report() {
        return file("report.txt");
    }
}
