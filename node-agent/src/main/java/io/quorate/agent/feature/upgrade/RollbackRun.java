package io.quorate.agent.feature.upgrade;

import io.quorate.agent.feature.upgrade.check.UpgradeCheck;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.agent.postgres.staging.ReplacementDirectories;
import io.quorate.agent.postgres.staging.RetainedData;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Consumer;

/** Uses the data that an upgrade or a restore has retained as the new data. */
final class RollbackRun extends ReplacementRun {
    private final Replacement.Rollback order;

    RollbackRun(ServerContext context, Replacement.Rollback order) {
        super(context, Staging.RESTORE);
        this.order = order;
    }

    @Override
    Findings check(Deadline deadline) throws IOException, SQLException, OperationFailed, InterruptedException {
        return new UpgradeCheck(context).ofRollback(order, deadline);
    }

    @Override
    Findings prepare(Findings checked, boolean isDryRun, Consumer<String> phases, Deadline deadline)
            throws IOException {
        ReplacementDirectories.clear(context);
        return checked;
    }

    @Override
    Created create(Findings prepared, Deadline deadline) throws IOException, OperationFailed {
        Path kept = new RetainedDirectories(context.files())
                .replaced(order.system())
                .orElseThrow(() ->
                        new OperationNotStarted("the data of database system " + Long.toUnsignedString(order.system())
                                + " no longer exists next to " + context.files().data()));
        SlotFiles slots = new SlotFiles(kept, context.writer());
        for (String slot : new RetainedData(context, kept).outdatedSlots()) {
            slots.drop(slot);
        }
        directories.begin(Optional.empty());
        directories.moveOld();
        context.writer().rename(kept, fresh);
        return new Created(order.system(), Optional.empty());
    }
}
