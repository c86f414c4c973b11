package io.quorate.agent.upgrade.check;

import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.upgrade.model.Findings;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Collects what the checks before a major upgrade find on one node. */
final class UpgradeFindings {
    private static final int MOST_NAMES = 10;

    private final Set<String> obstacles = new LinkedHashSet<>();
    private final Map<String, Boolean> warnings = new LinkedHashMap<>();

    /** Records a problem that prevents the upgrade. */
    void obstacle(String text) {
        obstacles.add(text);
    }

    void warning(String text) {
        warnings.put(text, false);
    }

    /** Records a warning about lost changes or wrong query results. */
    void severe(String text) {
        warnings.put(text, true);
    }

    Findings result() {
        List<Findings.Warning> all = new ArrayList<>();
        warnings.forEach((text, isSevere) -> all.add(new Findings.Warning(text, isSevere)));
        all.sort((first, second) -> Boolean.compare(second.isSevere(), first.isSevere()));
        return new Findings(List.copyOf(obstacles), all, Optional.empty());
    }

    /** Passes the names to the consumer as one list of limited length, unless there are none. */
    static void ifAny(Collection<String> names, Consumer<String> report) {
        if (!names.isEmpty()) {
            int more = names.size() - MOST_NAMES;
            report.accept(String.join(", ", names.stream().limit(MOST_NAMES).toList())
                    + (more > 0 ? " and " + more + " more" : ""));
        }
    }

    /** Returns the rows of a query, with an empty string for NULL. */
    static List<List<String>> rows(ServerSession session, String query, String... parameters) throws SQLException {
        return session.rows(query, parameters).stream()
                .map(row -> row.stream().map(value -> value.orElse("")).toList())
                .toList();
    }

    /** Returns the first column of a query. */
    static List<String> column(ServerSession session, String query, String... parameters) throws SQLException {
        return rows(session, query, parameters).stream().map(row -> row.get(0)).toList();
    }
}
