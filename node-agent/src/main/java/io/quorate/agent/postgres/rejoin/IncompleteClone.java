package io.quorate.agent.postgres.rejoin;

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

/** A copy that is being made beside the data directory, with what lies elsewhere. What is left of one that was broken off holds nothing that the primary has not. */
public final class IncompleteClone {
    private static final Logger LOG = LoggerFactory.getLogger(IncompleteClone.class);

    private final ServerContext on;
    /** Names the directories that the copy has elsewhere. */
    private final Path list;

    public IncompleteClone(ServerContext on) {
        this.on = on;
        this.list = on.files().state().resolve("cloning.txt");
    }

    /** Written down before they are made, so that they are found again. */
    void begin(CloneLayout layout) throws IOException {
        remove();
        String lines = layout.directories().stream().map(path -> path + "\n").collect(Collectors.joining());
        if (!lines.isEmpty()) {
            on.writer().write(list, lines);
        }
        layout.make(on.writer());
    }

    /** It has become the data directory. */
    void end() throws IOException {
        on.writer().delete(list);
    }

    void remove() throws IOException {
        if (Files.exists(list)) {
            List<Path> inUse = LinkedDirectories.targets(on.files().data());
            for (String line : new String(Files.readAllBytes(list), StandardCharsets.UTF_8)
                    .lines()
                    .toList()) {
                Path directory = Path.of(line);
                if (CloneLayout.isNameOfClone(directory) && !inUse.contains(directory) && Files.exists(directory)) {
                    new RetainedDirectories(on.files()).removeUnlessOwned(directory);
                }
            }
            on.writer().delete(list);
        }
        if (Files.exists(on.files().cloning())) {
            KeptAside.remove(on.files().cloning());
        }
    }

    /** Removes the files that an abandoned rewind has saved. A failure only costs disk space, and the next rewind tries again. */
    private void removeSavedFiles() {
        try {
            new SavedFiles(on).discard();
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .setCause(e)
                    .log("could not remove the files that an abandoned rewind has saved");
        }
    }

    /** Where the data that it should have replaced are in use again. Nothing fails for it: the next clone tries it, too. */
    public void removeIfGivenUp() {
        if (!on.rejoin().isUnderWay()) {
            removeSavedFiles();
            removeAbandoned();
        }
    }

    /** Removes a copy that will not become the data directory. A failure is only logged, because the next clone tries again. */
    void removeAbandoned() {
        boolean isThere = Files.exists(on.files().cloning()) || Files.exists(list);
        if (!isThere) {
            return;
        }
        try {
            remove();
            LOG.atInfo()
                    .addKeyValue("node", on.settings().node())
                    .log("removed what was left of a clone that was broken off");
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .setCause(e)
                    .log("what is left of a clone that was broken off cannot be removed");
        }
    }
}
