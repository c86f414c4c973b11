package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.decision.operator.SlotProtection;
import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.UnloggedFiles;
import io.quorate.agent.postgres.health.UnloggedRows;
import io.quorate.agent.postgres.slots.ConsumerSlots;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds what a change of the primary would lose on this node. It runs only on request, and opens no session unless there
 * are slots or unlogged tables with pages. May be called from any thread except the control loop.
 */
public record LossProbe(ServerContext context) {
    private static final Logger LOG = LoggerFactory.getLogger(LossProbe.class);
    private static final Duration ROWS_LIMIT = Duration.ofSeconds(4);
    private static final Duration SLOTS_LIMIT = Duration.ofSeconds(2);

    /** Examines the server. A node that is not the primary can only determine whether unlogged tables exist. */
    public SwitchoverLosses find(ClusterView view) {
        boolean isPrimary = view.holder().equals(Optional.of(context.settings().node()));
        List<String> slots = isPrimary ? unprotectedSlots(view) : List.of();
        try {
            boolean hasTables = !SwitchoverLosses.areUnloggedTablesExpendable(view.state())
                    && UnloggedFiles.exist(context.files().data());
            return new SwitchoverLosses(
                    hasTables,
                    hasTables && isPrimary ? UnloggedRows.find(context, Deadline.in(ROWS_LIMIT)) : Optional.empty(),
                    slots);
        } catch (IOException | SQLException e) {
            return new SwitchoverLosses(
                    true,
                    SwitchoverLosses.unexamined(view, true, FailureText.of(e)).unloggedRows(),
                    slots);
        }
    }

    /** Asks the server, because the node's report lacks a slot that was created or protected a moment ago. */
    private List<String> unprotectedSlots(ClusterView view) {
        try {
            return ConsumerSlots.unprotectedNames(
                    context, view.state().postgresSettings().settings().slots(), Deadline.in(SLOTS_LIMIT));
        } catch (IOException | SQLException e) {
            LOG.atInfo().log("could not list the replication slots, so the last report applies: {}", FailureText.of(e));
            return SlotProtection.onPrimary(view).names(SlotReport.Status.UNPROTECTED);
        }
    }
}
