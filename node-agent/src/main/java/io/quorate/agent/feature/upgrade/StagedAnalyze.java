package io.quorate.agent.feature.upgrade;

import io.quorate.agent.os.Progress;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Problems;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Rebuilds the planner statistics of the upgraded primary with vacuumdb, while clients are already connected. */
final class StagedAnalyze {
    /** The first version whose pg_upgrade transfers most statistics, which the early stages must not overwrite. */
    private static final int FIRST_WITH_STATISTICS = 18;

    private StagedAnalyze() {}

    static List<String> options(int majorVersion) {
        return majorVersion >= FIRST_WITH_STATISTICS
                ? List.of("--all", "--analyze-in-stages", "--missing-stats-only")
                : List.of("--all", "--analyze-in-stages");
    }

    static void run(ServerContext context, int majorVersion, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> arguments = new ArrayList<>(options(majorVersion));
        arguments.addAll(List.of(
                "--quiet",
                "--no-password",
                "--host=" + context.files().socketDirectory(),
                "--port=" + context.settings().port(),
                "--username=" + context.sessions().loginRole()));
        try (Problems.ProgressNote note = context.problems().progressOf("ANALYZE")) {
            Progress shown = note.showing(Optional::empty, () -> "rebuilding the planner statistics");
            var _ = context.programs().output("vacuumdb", arguments, deadline.extendedBy(shown));
        }
    }
}
