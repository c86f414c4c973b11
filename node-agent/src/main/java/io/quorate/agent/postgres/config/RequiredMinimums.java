package io.quorate.agent.postgres.config;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Handles the parameters that must be at least as high on a standby as on its primary (PostgreSQL manual, section
 * 27.4.3). With a lower value PostgreSQL does not start in recovery, so the agent raises the value for that start and
 * reports it. {@code LoweredPromotion} describes how the values are lowered.
 */
public final class RequiredMinimums {
    /** Maps each parameter to the label under which pg_controldata prints the primary's value. */
    private static final Map<String, String> LABELS = Map.of(
            "max_connections", "max_connections setting",
            "max_worker_processes", "max_worker_processes setting",
            "max_wal_senders", "max_wal_senders setting",
            "max_prepared_transactions", "max_prepared_xacts setting",
            "max_locks_per_transaction", "max_locks_per_xact setting");

    /** An SQL condition that selects the rows of pg_file_settings or pg_settings that come from this class's file. */
    public static final String SOURCE_FILE_CONDITION = "sourcefile LIKE '%/minimums.conf'";

    private static final String WAIVED = ConfigText.setting("hot_standby", "off");

    private final ServerContext context;

    public RequiredMinimums(ServerContext context) {
        this.context = context;
    }

    /** Removes all overrides, so that the configured values apply. This is the normal case. */
    public void reset() throws IOException {
        context.writer().write(context.files().minimums(), "# No parameter has to be raised.\n");
        context.problems().report("minimums", List.of());
    }

    /**
     * Disables hot_standby for a start that accepts no connections until recovery has ended. PostgreSQL then accepts
     * any configured values.
     */
    public void waive() throws IOException {
        context.writer().write(context.files().minimums(), WAIVED);
        context.problems().report("minimums", List.of());
    }

    /** Returns true if the server was started with higher values than those configured. */
    public boolean areRaised() throws IOException {
        String text = SmallFiles.readString(context.files().minimums());
        return LABELS.keySet().stream().anyMatch(text::contains);
    }

    public boolean areWaived() throws IOException {
        return SmallFiles.readString(context.files().minimums()).equals(WAIVED);
    }

    /**
     * Raises the values that are too low, after a failed start. Returns true if any value was raised, so that another
     * attempt is worthwhile.
     */
    public boolean raise(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        Map<String, String> configured = new TreeMap<>();
        for (String name : LABELS.keySet()) {
            configured.put(name, context.programs().configured(name, deadline));
        }
        Map<String, String> raised = higherOnPrimary(configured, deadline);
        if (raised.isEmpty()) {
            return false;
        }
        StringBuilder text = new StringBuilder();
        raised.forEach((name, value) -> text.append(ConfigText.setting(name, value)));
        context.writer().write(context.files().minimums(), text.toString());
        context.problems()
                .report(
                        "minimums",
                        ProblemCode.SETTINGS_RAISED,
                        List.of(
                                "raised parameters for this start to match the primary's values: " + raised
                                        + "; use 'clusterctl settings' and 'clusterctl restart' to give all nodes the same values"));
        return true;
    }

    /**
     * Returns the parameters that are lower on the running server than on the primary, with the primary's values. WAL
     * replay is paused until they are raised.
     */
    public Map<String, String> lacking(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        Map<String, String> running = new TreeMap<>();
        for (String name : LABELS.keySet()) {
            running.put(name, session.text("SELECT current_setting('" + name + "')"));
        }
        return higherOnPrimary(running, deadline);
    }

    /** Returns the parameters for which the primary had a higher value, with the primary's values. */
    private Map<String, String> higherOnPrimary(Map<String, String> values, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return above(values, context.programs().controlData(context.files().data(), deadline));
    }

    /**
     * Returns the parameters for which the control file records a higher value, with the recorded values.
     *
     * @param values numeric values by parameter name; unrelated parameters are ignored
     */
    public static Map<String, String> above(Map<String, String> values, ControlData control) {
        Map<String, String> required = new TreeMap<>();
        values.forEach((name, value) -> {
            String primaryValue = control.fields().getOrDefault(LABELS.getOrDefault(name, ""), "0");
            if (Long.parseLong(value) < Long.parseLong(primaryValue)) {
                required.put(name, primaryValue);
            }
        });
        return required;
    }
}
