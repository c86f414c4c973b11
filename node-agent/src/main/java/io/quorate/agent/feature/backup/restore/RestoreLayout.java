package io.quorate.agent.feature.backup.restore;

import io.quorate.agent.feature.backup.engine.PgBackRest;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.rejoin.RetainedRejoinData;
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
final class RestoreLayout {
    private final ServerContext context;

    RestoreLayout(ServerContext context) {
        this.context = context;
    }

    /**
     * Creates the tablespace directories, and returns the pgBackRest arguments for them.
     *
     * @param byOid the paths of the backup's tablespaces, by OID
     */
    List<String> arguments(Map<String, String> byOid) throws IOException, OperationFailed {
        CloneLayout layout = CloneLayout.of(context, byOid.values());
        List<String> arguments = new ArrayList<>(PgBackRest.NO_LINK_OPTIONS);
        for (Map.Entry<String, String> each : byOid.entrySet()) {
            Path directory = Objects.requireNonNull(layout.tablespaces().get(each.getValue()));
            context.writer().makeDirectory(directory);
            arguments.add("--tablespace-map=" + each.getKey() + "=" + directory);
        }
        return arguments;
    }

    /**
     * Moves the new WAL to the WAL volume, if one is configured or the old data had one.
     */
    void moveWal(ServerFiles old, ServerFiles fresh) throws IOException, OperationFailed {
        Optional<Path> directory =
                CloneLayout.of(old, context.settings(), List.of()).wal();
        if (directory.isEmpty() || Files.isSymbolicLink(fresh.wal())) {
            return;
        }
        copy(fresh.wal(), directory.get());
        RetainedRejoinData.remove(fresh.wal());
        Files.createSymbolicLink(fresh.wal(), directory.get());
        DurableFiles.syncDirectory(fresh.data());
    }

    private void copy(Path from, Path to) throws IOException {
        context.writer().makeDirectory(to);
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(from)) {
            for (Path entry : entries) {
                Path target = to.resolve(String.valueOf(entry.getFileName()));
                if (Files.isDirectory(entry)) {
                    copy(entry, target);
                } else {
                    context.writer().copy(entry, target);
                }
            }
        }
        DurableFiles.syncDirectory(to);
    }
}
