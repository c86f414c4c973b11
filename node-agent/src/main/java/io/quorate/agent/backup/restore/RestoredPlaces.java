package io.quorate.agent.backup.restore;

import io.quorate.agent.backup.engine.PgBackRest;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.rejoin.KeptAside;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Chooses the locations of a restored backup's tablespaces and WAL. As in a clone, they are placed next to the current
 * ones.
 */
final class RestoredPlaces {
    private final ServerContext on;

    RestoredPlaces(ServerContext on) {
        this.on = on;
    }

    /**
     * Creates the tablespace directories, and returns the pgBackRest arguments for them.
     *
     * @param byOid the paths of the backup's tablespaces, by OID
     */
    List<String> arguments(Map<String, String> byOid) throws IOException, OperationFailed {
        CloneLayout layout = CloneLayout.of(on.files(), on.settings().node().name(), byOid.values());
        List<String> arguments = new ArrayList<>(PgBackRest.OWN_PLACES_ONLY);
        for (Map.Entry<String, String> each : byOid.entrySet()) {
            Path place = Objects.requireNonNull(layout.tablespaces().get(each.getValue()));
            on.writer().makeDirectory(place);
            arguments.add("--tablespace-map=" + each.getKey() + "=" + place);
        }
        return arguments;
    }

    /**
     * Moves the new WAL to the WAL volume, if the old data had a separate one. The WAL has just been reset, so there is
     * little to copy.
     */
    void moveWal(ServerFiles old, ServerFiles fresh) throws IOException, OperationFailed {
        Optional<Path> place =
                CloneLayout.of(old, on.settings().node().name(), List.of()).wal();
        if (place.isEmpty() || Files.isSymbolicLink(fresh.wal())) {
            return;
        }
        on.writer().makeDirectory(place.get());
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(fresh.wal())) {
            for (Path entry : entries) {
                Path target = place.get().resolve(String.valueOf(entry.getFileName()));
                if (Files.isDirectory(entry)) {
                    on.writer().makeDirectory(target);
                } else {
                    on.writer().write(target, Files.readAllBytes(entry));
                }
            }
        }
        KeptAside.remove(fresh.wal());
        Files.createSymbolicLink(fresh.wal(), place.get());
    }
}
