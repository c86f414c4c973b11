package io.quorate.agent.feature.upgrade.check;

import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.os.NameList;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Collects what the checks before a major upgrade find on one node. */
final class UpgradeFindings {
    private static final int MOST_NAMES = 10;

    /** Limits each kind of finding. Every database or function can add some, and all are sent in one message. */
    private static final int MOST_FINDINGS = 500;

    private final Messages obstacles = new Messages("obstacles");
    private final Messages severe = new Messages("severe warnings");
    private final Messages warnings = new Messages("warnings");

    private static final class Messages {
        private final String kind;
        private final Set<String> first = new LinkedHashSet<>();
        private long omitted;

        Messages(String kind) {
            this.kind = kind;
        }

        void add(String text) {
            if (first.size() < MOST_FINDINGS) {
                first.add(text);
            } else if (!first.contains(text)) {
                omitted++;
            }
        }

        List<String> list() {
            List<String> all = new ArrayList<>(first);
            if (omitted > 0) {
                all.add(omitted + " more " + kind + " are not shown. Resolve the others and run the check again");
            }
            return all;
        }
    }

    /** Records a problem that prevents the upgrade. */
    void obstacle(String text) {
        obstacles.add(text);
    }

    void warning(String text) {
        warnings.add(text);
    }

    /** Records a warning about lost changes or wrong query results. */
    void severe(String text) {
        severe.add(text);
    }

    Findings result() {
        List<Findings.Warning> all = new ArrayList<>();
        severe.list().forEach(text -> all.add(new Findings.Warning(text, true)));
        warnings.list().forEach(text -> all.add(new Findings.Warning(text, false)));
        return new Findings(obstacles.list(), all, Optional.empty());
    }

    /** Passes the names to the consumer as one list of limited length, unless there are none. */
    static void ifAny(Collection<String> names, Consumer<String> report) {
        NameList list = new NameList(MOST_NAMES);
        names.forEach(list::add);
        ifAny(list, report);
    }

    static void ifAny(NameList names, Consumer<String> report) {
        if (!names.isEmpty()) {
            report.accept(names.toString());
        }
    }

    /** Returns the first column of a query that can have a row for every relation or function, for a message. */
    static NameList names(ServerSession session, String query, String... parameters) throws SQLException {
        NameList names = new NameList(MOST_NAMES);
        session.visitRows(
                query,
                row -> {
                    names.add(row.get(0).orElse(""));
                    return true;
                },
                parameters);
        return names;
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
