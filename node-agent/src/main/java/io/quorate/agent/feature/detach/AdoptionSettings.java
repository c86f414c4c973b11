package io.quorate.agent.feature.detach;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.config.OriginalConfiguration;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Keeps the cluster-wide settings that the adoption recorded. The Raft log retains only the latest versions, and a
 * detach runs without it. Every node keeps its own copy, also in a cluster that an earlier version of Quorate adopted.
 */
final class AdoptionSettings {
    private final Path directory;
    private final Path file;

    /**
     * Creates the accessor.
     *
     * @param directory the state directory of this node's PostgreSQL server, which a witness does not have
     */
    AdoptionSettings(Path directory) {
        this.directory = directory;
        this.file = directory.resolve("adopted.settings");
    }

    /** Saves the first version that an adoption requested, unless a copy exists or the history has no such version. */
    void saveFrom(List<SettingsVersion> history) throws IOException {
        Optional<SettingsVersion> adopted = history.stream()
                .filter(version -> version.requestedBy().startsWith(OriginalConfiguration.REQUESTER_PREFIX))
                .findFirst();
        if (adopted.isPresent() && Files.notExists(file) && Files.isDirectory(directory)) {
            DurableFiles.secretsOfAgent()
                    .write(file, SettingsCopy.text(adopted.get().settings()));
        }
    }

    /** Returns the settings, or empty if the cluster was not adopted or this node has never seen that version. */
    Optional<PostgresSettings> read() throws IOException {
        return SettingsCopy.read(file);
    }
}
