package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.rewind.SavedFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks a clone that is being built next to the data directory, including its external WAL and tablespace directories.
 * The remains of an aborted clone contain nothing that the primary does not have.
 */
public final class IncompleteClone {
    private static final Logger LOG = LoggerFactory.getLogger(IncompleteClone.class);

    private final ServerContext context;
    /** The file that lists the clone's external directories. */
    private final Path list;

    public IncompleteClone(ServerContext context) {
        this.context = context;
        this.list = context.files().state().resolve("cloning.txt");
    }

    /** Records the clone's directories and then creates them, so that they can be found after a crash. */
    public void begin(CloneLayout layout) throws IOException {
        remove();
        String lines = layout.directories().stream().map(path -> path + "\n").collect(Collectors.joining());
        if (!lines.isEmpty()) {
            context.writer().write(list, lines);
        }
        layout.createDirectories(context.writer());
    }

    /** Deletes the list of directories once the clone has become the data directory. */
    public void end() throws IOException {
        context.writer().delete(list);
    }

    void remove() throws IOException {
        if (Files.exists(list)) {
            List<Path> inUse = LinkedDirectories.targets(context.files().data());
            for (String line : new String(SmallFiles.readAllBytes(list), StandardCharsets.UTF_8)
                    .lines()
                    .toList()) {
                Path directory = Path.of(line);
                if (CloneLayout.isNameOfClone(directory) && !inUse.contains(directory) && Files.exists(directory)) {
                    new RetainedDirectories(context.files()).removeUnlessOwned(directory);
                }
            }
            context.writer().delete(list);
        }
        if (Files.exists(context.files().cloning())) {
            RetainedRejoinData.remove(context.files().cloning());
        }
    }

    /** Removes the files that an abandoned rewind has saved. A failure only costs disk space, and the next rewind tries again. */
    private void removeSavedFiles() {
        try {
            new SavedFiles(context).discard();
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .setCause(e)
                    .log("could not remove the files that an abandoned rewind has saved");
        }
    }

    /**
     * Removes an abandoned clone when the data that it was to replace is in use again. A failure is only logged,
     * because the next clone also tries to remove it.
     */
    public void removeIfAbandoned() {
        if (!context.rejoin().isUnderWay()) {
            removeSavedFiles();
            removeAbandoned();
        }
    }

    /** Removes a copy that will not become the data directory. A failure is only logged, because the next clone tries again. */
    void removeAbandoned() {
        boolean exists = Files.exists(context.files().cloning()) || Files.exists(list);
        if (!exists) {
            return;
        }
        try {
            remove();
            LOG.atInfo().addKeyValue("node", context.settings().node()).log("removed the remains of an aborted clone");
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .setCause(e)
                    .log("could not remove the remains of an aborted clone");
        }
    }
}
