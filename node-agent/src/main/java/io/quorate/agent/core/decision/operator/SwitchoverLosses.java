package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.common.ClusterOption;
import io.quorate.consensus.model.ClusterState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What every change of the primary would lose, because no standby has a copy. Expendable unlogged tables do not count.
 *
 * @param hasUnloggedTables true if an unlogged table or sequence may exist, even an empty one
 * @param unloggedRows a sentence that names the unlogged tables that have rows or could not be read
 */
public record SwitchoverLosses(
        boolean hasUnloggedTables, Optional<String> unloggedRows, List<String> unprotectedSlots) {
    public static final SwitchoverLosses NONE = new SwitchoverLosses(false, Optional.empty(), List.of());

    public SwitchoverLosses {
        unprotectedSlots = List.copyOf(unprotectedSlots);
    }

    /** Returns the losses of a primary that could not be examined, with the slots of its last report. */
    public static SwitchoverLosses unexamined(ClusterView view, boolean mayHaveUnloggedTables, String reason) {
        boolean isAtRisk = mayHaveUnloggedTables && !areUnloggedTablesExpendable(view.state());
        return new SwitchoverLosses(
                isAtRisk,
                ClusterConditions.when(isAtRisk, "could not determine whether unlogged tables have rows: " + reason),
                SlotProtection.onPrimary(view).names(SlotReport.Status.UNPROTECTED));
    }

    public static boolean areUnloggedTablesExpendable(ClusterState state) {
        return ClusterOption.UNLOGGED_TABLES_EXPENDABLE.isOn(
                state.postgresSettings().settings().parameters());
    }

    /** Returns the ways out of a refusal for the rows of unlogged tables, for the end of a message. */
    public static String unloggedHint() {
        return " (to keep the rows, run ALTER TABLE ... SET LOGGED; to lose them, add --accept-unlogged-loss, or run"
                + " 'clusterctl settings set " + ClusterOption.UNLOGGED_TABLES_EXPENDABLE.parameter() + "=on')";
    }

    /** Returns true if a restart must not use a switchover. An empty table counts, because it can be filled at any time. */
    public boolean requiresRestartInPlace() {
        return hasUnloggedTables || !unprotectedSlots.isEmpty();
    }

    /** Describes the losses for an automatic switchover, to which no option applies. */
    public List<String> descriptions() {
        return Stream.concat(
                        unloggedRows.stream(),
                        unprotectedSlots.stream().map(slot -> "slot " + slot + " is not protected"))
                .toList();
    }

    /** Returns a refusal for each loss that the operator has not accepted. */
    public List<String> refusals(boolean acceptsUnloggedLoss, boolean acceptsSlotLoss) {
        Stream<String> rows = unloggedRows.filter(_ -> !acceptsUnloggedLoss).stream()
                .map(text -> "a change of the primary empties the unlogged tables, and " + text + unloggedHint());
        Stream<String> slots = unprotectedSlots.stream()
                .filter(_ -> !acceptsSlotLoss)
                .map(slot -> "logical replication slot " + slot + " is not protected, so it would be lost (run"
                        + " 'clusterctl slot protect " + slot + "', or add --accept-slot-loss)");
        return Stream.concat(rows, slots).toList();
    }
}
