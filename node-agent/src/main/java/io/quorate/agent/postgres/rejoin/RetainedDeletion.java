package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.RetainedRejoinData.RetainedCopy;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes retained data. A directory is renamed first, so that no rollback finds it, and then loses its control file, so
 * that PostgreSQL cannot start in it. Its links go after their targets, so that a repeated deletion finds what an
 * interrupted one has left. No file is written until space has been freed, because the volume may be full.
 */
public final class RetainedDeletion {
    private static final Logger LOG = LoggerFactory.getLogger(RetainedDeletion.class);

    private final ServerContext context;
    private final LongConsumer progress;
    private long deletedFiles;

    /**
     * Creates a deletion. An interrupt of its thread ends it after the current file.
     *
     * @param progress receives the number of files that have been deleted so far
     */
    public RetainedDeletion(ServerContext context, LongConsumer progress) {
        this.context = context;
        this.progress = progress;
    }

    /**
     * Deletes an item of the {@link RetainedInventory}.
     *
     * @throws OperationFailed if the item is in use or has changed
     */
    public void delete(RetainedEntry entry, String requestedBy) throws IOException, OperationFailed {
        DeletionPlan plan = DeletionPlan.of(context, entry);
        require(entry.path(), plan);
        RetainedRejoinData rejoins = RetainedRejoinData.of(context);
        try {
            if (entry.reason().isDataDirectory()) {
                Path path = entry.isIncomplete() ? entry.path() : begin(entry.path(), entry.path());
                finish(path);
                removeSummaries(rejoins, entry.path().resolveSibling(entry.name()));
            } else if (entry.reason() == RetainedEntry.Reason.REWIND) {
                remove(entry.isIncomplete() ? entry.path() : rejoins.beginDeletion(entry.path()));
            } else {
                removeRefusedSegments(entry);
            }
        } finally {
            RetainedDataReport.of(context).refresh();
        }
        try {
            rejoins.index().removed(entry.name(), plan.bytes(), "deleted at the request of " + requestedBy);
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("deleted {}, but could not record that in the index", entry.path());
        }
    }

    private static void require(Path path, DeletionPlan plan) throws OperationFailed {
        if (plan.obstacle().isPresent()) {
            throw new OperationFailed(
                    "cannot delete " + path + ": " + plan.obstacle().get());
        }
    }

    /** Gives a data directory the name that marks the retained one as being deleted, and returns that name. */
    Path begin(Path data, Path retained) throws IOException {
        Path path = new RetainedDirectories(context.files()).nameWhileDeleted(retained);
        context.writer().rename(data, path);
        return path;
    }

    /** Deletes a data directory that {@link #begin} has renamed. */
    void finish(Path data) throws IOException, OperationFailed {
        if (DataDirectoryProbe.exists(data)) {
            // The checks are repeated, because a server or a link may have appeared before the directory was renamed.
            if (DeletionPlan.hasServer(data)) {
                throw new OperationFailed("cannot delete " + data + ": a server is running in it");
            }
            DeletionPlan plan = DeletionPlan.ofData(context, data);
            require(data, plan);
            Path control = new ServerFiles(data, context.files().state()).control();
            if (Files.isDirectory(control.resolveSibling(""), LinkOption.NOFOLLOW_LINKS)) {
                context.writer().delete(control);
                context.writer().delete(control.resolveSibling("pg_control.old"));
            }
            removeLinked(data, plan);
            remove(data.toRealPath());
        }
        context.writer().delete(data);
    }

    private void removeLinked(Path data, DeletionPlan plan) throws IOException {
        for (Path each : plan.external()) {
            remove(each);
        }
        for (Path parent : plan.external().stream()
                .map(each -> each.resolveSibling(""))
                .distinct()
                .toList()) {
            DurableFiles.syncDirectory(parent);
        }
        for (Path each : plan.emptied()) {
            if (DataDirectoryProbe.isEmpty(each)) {
                context.writer().delete(each);
            }
        }
        // PG_VERSION must outlast these links, because it shows which directories of a tablespace belong to this data.
        remove(data.resolve("pg_tblspc"));
        DurableFiles.syncDirectory(data);
    }

    private void removeSummaries(RetainedRejoinData rejoins, Path retained) throws IOException {
        for (RetainedCopy copy : rejoins.copies()) {
            if (copy.wal().startsWith(retained)) {
                remove(rejoins.beginDeletion(copy.path()));
            }
        }
    }

    private void removeRefusedSegments(RetainedEntry entry) throws IOException, OperationFailed {
        List<String> segments = RetainedInventory.refusedSegments(context.files());
        if (segments.isEmpty() || !RetainedInventory.nameOfRefused(segments).equals(entry.name())) {
            throw new OperationFailed("the segments in " + entry.path() + " have changed since they were listed");
        }
        for (String segment : segments) {
            remove(entry.path().resolve(segment));
        }
    }

    private void remove(Path path) throws IOException {
        if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            FileTree.remove(path, () -> {
                progress.accept(++deletedFiles);
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedIOException("the deletion was interrupted");
                }
            });
        }
    }
}
