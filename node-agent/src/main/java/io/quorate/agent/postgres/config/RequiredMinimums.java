package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The settings of which a standby must have at least as much as its primary had (manual, section 27.4.3). Where less is configured,
 * PostgreSQL does not start in recovery; the agent then raises them for this start, and says so. How they become less: {@link
 * LoweredPromotion}.
 */
public final class RequiredMinimums {
    /** The setting, and where pg_controldata prints what the primary had. */
    private static final Map<String, String> LABELS = Map.of(
            "max_connections", "max_connections setting",
            "max_worker_processes", "max_worker_processes setting",
            "max_wal_senders", "max_wal_senders setting",
            "max_prepared_transactions", "max_prepared_xacts setting",
            "max_locks_per_transaction", "max_locks_per_xact setting");

    /** Entries of pg_file_settings, and of pg_settings, that come from here. */
    public static final String FROM_HERE = "sourcefile LIKE '%/minimums.conf'";

    private static final String WAIVED = ConfigText.setting("hot_standby", "off");

    private final ServerContext on;

    public RequiredMinimums(ServerContext on) {
        this.on = on;
    }

    /** The usual case: what the user's file says. */
    public void reset() throws IOException {
        on.writer().write(on.files().minimums(), "# Nothing has to be raised.\n");
        on.problems().report("minimums", List.of());
    }

    /** For a start in which nobody is let in before it has left recovery: PostgreSQL takes whatever is configured then. */
    public void waive() throws IOException {
        on.writer().write(on.files().minimums(), WAIVED);
        on.problems().report("minimums", List.of());
    }

    /** The server was started with more than what is configured. */
    public boolean areRaised() throws IOException {
        String text = Files.readString(on.files().minimums());
        return LABELS.keySet().stream().anyMatch(text::contains);
    }

    public boolean areWaived() throws IOException {
        return Files.readString(on.files().minimums()).equals(WAIVED);
    }

    /** After a start has failed: true when something was too low and has been raised, so that another attempt makes sense. */
    public boolean raise(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        Map<String, String> configured = new TreeMap<>();
        for (String name : LABELS.keySet()) {
            configured.put(name, on.programs().configured(name, deadline));
        }
        Map<String, String> raised = above(configured, deadline);
        if (raised.isEmpty()) {
            return false;
        }
        StringBuilder text = new StringBuilder();
        raised.forEach((name, value) -> text.append(ConfigText.setting(name, value)));
        on.writer().write(on.files().minimums(), text.toString());
        on.problems()
                .report(
                        "minimums",
                        ProblemCode.SETTINGS_RAISED,
                        List.of("raised for this start, because the primary had as much: " + raised
                                + "; with 'clusterctl settings' and 'clusterctl restart' all nodes have the same"));
        return true;
    }

    /** What the server that runs was started with too little of, and how much the primary has; the server's replay waits for it. */
    public Map<String, String> lacking(ServerSession session, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        Map<String, String> running = new TreeMap<>();
        for (String name : LABELS.keySet()) {
            running.put(name, session.text("SELECT current_setting('" + name + "')"));
        }
        return above(running, deadline);
    }

    /** Those of which the primary had more, with what it had. */
    private Map<String, String> above(Map<String, String> values, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return above(values, on.programs().controlData(on.files().data(), deadline));
    }

    /** @param values numbers, by names of which some may be other settings' */
    public static Map<String, String> above(Map<String, String> values, ControlData control) {
        Map<String, String> required = new TreeMap<>();
        values.forEach((name, value) -> {
            String had = control.fields().getOrDefault(LABELS.getOrDefault(name, ""), "0");
            if (Long.parseLong(value) < Long.parseLong(had)) {
                required.put(name, had);
            }
        });
        return required;
    }
}
