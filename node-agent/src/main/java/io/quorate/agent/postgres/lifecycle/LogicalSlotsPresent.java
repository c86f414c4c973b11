package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.datadir.ControlData;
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
 * With logical slots, PostgreSQL from 16.9, 17.5 and 18 on does not start as {@link LoweredPromotion} needs it, in recovery without hot
 * standby ({@code RestoreSlotFromDisk} in slot.c). So {@code max_connections} and its kin cannot become less beside them.
 */
public final class LogicalSlotsPresent {
    private static final String REFUSES = "SELECT number >= 180000 OR number BETWEEN 170005 AND 179999"
            + " OR number BETWEEN 160009 AND 169999 FROM (SELECT current_setting('server_version_num')::int AS number) v";

    private static final String SLOTS =
            "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical' ORDER BY slot_name";

    private LogicalSlotsPresent() {}

    /** Those that keep this server's values up. */
    static List<String> in(ServerSession session) throws SQLException {
        return session.isTrue(REFUSES)
                ? session.rows(SLOTS).stream().map(row -> row.get(0).orElse("")).toList()
                : List.of();
    }

    static String remedy(List<String> slots) {
        return "logical slots (" + String.join(", ", slots) + ") keep PostgreSQL from starting as a lower value takes:"
                + " take them out of the settings, restart, and add them anew";
    }

    /**
     * What of new settings could never take effect, as sentences.
     *
     * @param recorded what is in the settings already is not refused again
     */
    public static List<String> problems(
            ServerSession session, ControlData control, PostgresSettings wanted, PostgresSettings recorded)
            throws SQLException {
        Map<String, String> numbers = new TreeMap<>(wanted.parameters());
        numbers.values().removeIf(value -> !value.matches("[0-9]{1,9}"));
        Map<String, String> had = RequiredMinimums.above(numbers, control);
        TreeSet<String> slots = new TreeSet<>(in(session));
        if (session.isTrue(REFUSES)) {
            wanted.slots().stream()
                    .filter(PermanentSlot::isLogical)
                    .map(PermanentSlot::name)
                    .forEach(slots::add);
        }
        boolean isKnown = recorded.slots().equals(wanted.slots());
        List<String> problems = new ArrayList<>();
        had.forEach((name, value) -> {
            boolean isNew =
                    !numbers.getOrDefault(name, "").equals(recorded.parameters().get(name));
            if (!slots.isEmpty() && (isNew || !isKnown)) {
                problems.add(name + " cannot go from " + value + " to " + numbers.get(name) + ": "
                        + remedy(List.copyOf(slots)));
            }
        });
        return problems;
    }
}
