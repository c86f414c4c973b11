package io.quorate.agent.backup.engine;

import io.quorate.agent.backup.engine.BackupInfo.Damage;
import io.quorate.agent.backup.model.BackupPlan;
import io.quorate.agent.backup.model.StoredBackup;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.NotBegun;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Verifies the newest backup: restores it into a separate directory, replays all WAL in the archive, reads every table,
 * and removes the copy again. The temporary server accepts no other clients, and neither archives nor sends WAL.
 */
public final class BackupProof {
    private final ServerContext on;
    private final Path place;
    private final ScratchServer server;

    /**
     * The result of a successful verification.
     *
     * @param what a description of what was read and checked
     */
    public record Result(StoredBackup backup, String what) {}

    public BackupProof(ServerContext on) {
        this.on = on;
        this.place = on.files().beside(".proving");
        this.server = new ScratchServer(on, place, ScratchServer.Use.PROOF);
    }

    public Result run(BackupPlan plan, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        PgBackRest tool = new PgBackRest(on, plan);
        BackupInfo info = tool.info(deadline);
        StoredBackup newest = info.newest()
                .orElseThrow(() -> new NotBegun(
                        "this node finds no backup in the repository: either none exists yet, or the nodes do not share the repository"));
        String last =
                info.lastSegment().orElseThrow(() -> new NotBegun("the archive has no WAL for " + newest.label()));
        tidy();
        requireRoom(newest);
        try {
            phases.accept("restoring " + newest.label());
            on.writer().makeDirectory(place);
            on.writer().makeDirectory(elsewhere());
            List<String> options = new ArrayList<>(PgBackRest.OWN_PLACES_ONLY);
            options.add("--tablespace-map-all=" + elsewhere());
            tool.restore(newest, place, options, phases, deadline);
            phases.accept("replaying WAL");
            String failure = "could not replay the archived WAL up to " + last;
            server.serve(new WalSupply(plan, Optional.of(last), Optional.empty(), true), failure, deadline);
            if (!server.hasReplayedAll()) {
                throw new OperationFailed(failure + ": recovery ended at " + server.lastSegment().orElse("the end of the backup"));
            }
            phases.accept("reading every table");
            String checks = new PageChecksums(server, place, elsewhere(), tool)
                    .verifyAfter(() -> new DataCheck(server).run(deadline), newest, deadline);
            if (info.damage(newest.label())
                    .filter(Damage::isClearedByVerification)
                    .isPresent()) {
                tool.annotate(newest.label(), BackupInfo.FAILED, "", deadline);
            }
            return new Result(newest, checks);
        } catch (CorruptBackup | DamagedData failure) {
            Damage damage = failure instanceof CorruptBackup ? Damage.CORRUPT_FILES : Damage.CORRUPT_DATA;
            try {
                tool.annotate(newest.label(), BackupInfo.FAILED, damage.name(), deadline);
            } catch (OperationFailed e) {
                throw new OperationFailed(
                        failure.getMessage() + "; could not mark the backup as damaged in the repository", e);
            }
            throw failure;
        } finally {
            tidy();
        }
    }

    /** Fails if there is not enough disk space for the copy. The space reserved for the Raft log stays free. */
    private void requireRoom(StoredBackup backup) throws NotBegun {
        long needed = backup.databaseBytes() + on.settings().reserved().bytes();
        if (Objects.requireNonNull(place.getParent()).toFile().getUsableSpace() < needed) {
            throw new NotBegun(
                    "not enough disk space for a copy of the data in " + place + ": " + (needed >> 20) + " MB are needed");
        }
    }

    private Path elsewhere() {
        return place.resolveSibling(place.getFileName() + ".tablespaces");
    }

    public boolean isLeft() {
        return Files.exists(place) || Files.exists(elsewhere());
    }

    /** Removes everything that a verification has created, including one that was interrupted by an agent crash. */
    public void tidy() throws IOException, InterruptedException {
        server.end();
        for (Path left : List.of(place, elsewhere())) {
            if (Files.exists(left)) {
                FileTree.remove(left);
            }
        }
    }
}
