package io.quorate.agent.feature.upgrade;

import io.quorate.agent.feature.backup.engine.RestoredData;
import io.quorate.agent.feature.backup.restore.RestoreRun;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Staging;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Consumer;

/** Creates the new data from a backup and the WAL archive. */
final class RestoreSteps extends ReplacementRun {
    private final RestoreRun run;

    RestoreSteps(ServerContext context, Replacement.Restore order) {
        super(context, Staging.RESTORE);
        this.run = new RestoreRun(context, order.point());
    }

    @Override
    Findings check(Deadline deadline) {
        return Findings.NONE;
    }

    @Override
    Findings prepare(Findings checked, boolean isDryRun, Consumer<String> phases, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        return run.prepare(isDryRun, phases, deadline);
    }

    @Override
    Created create(Findings prepared, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        RestoredData.Recovered restored = run.recover(prepared.recoveryPlan().orElseThrow(), deadline);
        return new Created(restored.system(), Optional.of(restored.result()));
    }
}
