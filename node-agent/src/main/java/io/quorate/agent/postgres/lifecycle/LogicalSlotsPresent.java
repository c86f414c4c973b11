package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Checks for logical slots that prevent lowering {@code max_connections} and related parameters. Since 16.9, 17.5 and
 * 18, a server with logical slots does not start in recovery without hot standby ({@code RestoreSlotFromDisk} in
 * slot.c), which {@link LoweredPromotion} requires.
 */
public final class LogicalSlotsPresent {
    private static final String IS_AFFECTED_VERSION = "SELECT number >= 180000 OR number BETWEEN 170005 AND 179999"
            + " OR number BETWEEN 160009 AND 169999 FROM (SELECT current_setting('server_version_num')::int AS number) v";

    private static final String SLOTS =
            "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical' ORDER BY slot_name";

    private LogicalSlotsPresent() {}

    /** Returns the logical slots that prevent this server's values from being lowered. */
    static List<String> blockingSlots(ServerSession session) throws SQLException {
        return session.isTrue(IS_AFFECTED_VERSION)
                ? session.rows(SLOTS).stream().map(row -> row.get(0).orElse("")).toList()
                : List.of();
    }

    static String remedy(List<String> slots) {
        return "logical replication slots (" + String.join(", ", slots)
                + ") prevent the kind of start that PostgreSQL needs to lower the value;"
                + " remove the slots from the settings, restart, and add them again";
    }

    /**
     * Returns a message for each new setting that could never take effect.
     *
     * @param recorded the current settings, whose values are not rejected again
     */
    public static List<String> problems(
            ServerSession session, ControlData control, PostgresSettings wanted, PostgresSettings recorded)
            throws SQLException {
        Map<String, String> numbers = new TreeMap<>(wanted.parameters());
        numbers.values().removeIf(value -> !value.matches("[0-9]{1,9}"));
        Map<String, String> currentValues = RequiredMinimums.above(numbers, control);
        TreeSet<String> slots = new TreeSet<>(blockingSlots(session));
        if (session.isTrue(IS_AFFECTED_VERSION)) {
            wanted.slots().stream()
                    .filter(PermanentSlot::isLogical)
                    .map(PermanentSlot::name)
                    .forEach(slots::add);
        }
        boolean isKnown = recorded.slots().equals(wanted.slots());
        List<String> problems = new ArrayList<>();
        currentValues.forEach((name, value) -> {
            boolean isNew =
                    !numbers.getOrDefault(name, "").equals(recorded.parameters().get(name));
            if (!slots.isEmpty() && (isNew || !isKnown)) {
                problems.add(name + " cannot be lowered from " + value + " to " + numbers.get(name) + ": "
                        + remedy(List.copyOf(slots)));
            }
        });
        return problems;
    }
}
