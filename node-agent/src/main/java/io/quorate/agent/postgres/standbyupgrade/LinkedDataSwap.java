package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.rejoin.DataDirectorySwap;
import io.quorate.agent.postgres.rejoin.IncompleteClone;
import io.quorate.agent.postgres.rejoin.RetainedDataReport;
import io.quorate.agent.postgres.rejoin.RetainedRejoinData;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Replaces a standby's data directory with one that shares its relation files. At most one of the two has a control file
 * at any moment, and both are fenced. Every step can be repeated, so the next agent completes an interrupted swap.
 */
final class LinkedDataSwap {
    private final ServerContext context;
    private final long system;
    private final String operation;

    LinkedDataSwap(ServerContext context, long system) {
        this.context = context;
        this.system = system;
        this.operation = "standby upgrade to database system " + Long.toUnsignedString(system);
    }

    boolean isUnderWay() throws IOException {
        return context.rejoin().operation().equals(Optional.of(operation));
    }

    /** Records that the new directory is complete and durable. */
    void begin() throws IOException, InterruptedException {
        context.rejoin().reached(UnfinishedRejoin.Boundary.BEFORE_MARKER);
        context.rejoin().begin(operation);
    }

    /** Ensures that the swap is not resumed with the files of the clone that follows. */
    void abandon() throws IOException {
        if (isUnderWay()) {
            context.rejoin().record("failed standby upgrade", Optional.empty());
        }
    }

    void finish() throws IOException, OperationFailed, InterruptedException {
        ServerFiles files = context.files();
        if (!context.processes().killAll(Duration.ofMinutes(1))) {
            throw new OperationFailed("could not kill the server that was started in " + files.data());
        }
        if (DataDirectoryProbe.exists(files.cloning().resolve(ImageUnpacker.PENDING_CONTROL))) {
            // pg_upgrade disables the old primary in the same way.
            renameIfPresent(files.control(), files.control().resolveSibling("pg_control.old"));
            DataDirectorySwap swap = new DataDirectorySwap(context);
            Optional<Path> retained = swap.retainCurrent();
            if (retained.isPresent()) {
                RetainedRejoinData.of(context)
                        .index()
                        .moved(retained.get(), RetainedRejoinData.bytesBelow(retained.get()));
            }
            context.rejoin().reached(UnfinishedRejoin.Boundary.MOVED_ASIDE);
            swap.moveIntoPlace(files.cloning());
            context.rejoin().reached(UnfinishedRejoin.Boundary.MOVED_INTO_PLACE);
        }
        renameIfPresent(files.data().resolve(ImageUnpacker.PENDING_CONTROL), files.control());
        if (!DataDirectoryProbe.systemIdentifier(files).equals(Optional.of(system))) {
            throw new OperationFailed("the upgraded data is neither in " + files.cloning() + " nor in " + files.data());
        }
        context.incarnation().renew();
        context.rejoin().reached(UnfinishedRejoin.Boundary.INCARNATION_WRITTEN);
        context.rejoin().end();
        new IncompleteClone(context).end();
        RetainedDataReport.of(context).refresh();
    }

    private void renameIfPresent(Path from, Path to) throws IOException {
        if (DataDirectoryProbe.exists(from)) {
            context.writer().rename(from, to);
        }
    }
}
