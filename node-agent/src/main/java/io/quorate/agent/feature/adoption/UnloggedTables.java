package io.quorate.agent.feature.adoption;

import io.quorate.agent.os.NameList;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.format.Catalog;
import io.quorate.agent.postgres.format.StoredCatalog;
import io.quorate.common.host.FailureText;
import java.io.IOException;

/** Finds the unlogged tables that have rows, in all databases and within a time limit. An instance is used once. */
final class UnloggedTables {
    private static final int MAX_NAMES = 20;
    private static final int MAX_NAMES_WITH_ALL = 50_000;

    private final Deadline deadline;
    private final boolean listsAll;
    private final NameList withRows;
    private final NameList notExamined;

    UnloggedTables(Deadline deadline, boolean listsAll) {
        this.deadline = deadline;
        this.listsAll = listsAll;
        int limit = listsAll ? MAX_NAMES_WITH_ALL : MAX_NAMES;
        this.withRows = new NameList(limit);
        this.notExamined = new NameList(limit);
    }

    /**
     * Reports the tables.
     *
     * @param catalog the most current catalog
     * @param stored the catalog for the databases that the other one cannot read, because they refuse the connection
     */
    void check(AdoptionReport.Draft draft, Catalog catalog, StoredCatalog stored) throws IOException {
        for (Catalog.Database database : catalog.databases()) {
            try {
                if (stored.hasUnloggedRelations(database)) {
                    examine(database, catalog, stored);
                }
            } catch (IOException e) {
                notExamined.add("database " + database.name() + " (" + FailureText.of(e) + ")");
            }
        }
        if (!withRows.isEmpty()) {
            draft.warnOfDataLoss("these unlogged tables have rows, which the standbys will not have: "
                    + names(withRows)
                    + ". The adoption keeps the rows, but a failover or switchover empties the tables. To replicate a"
                    + " table, run ALTER TABLE ... SET LOGGED");
        }
        if (!notExamined.isEmpty()) {
            draft.warnOfDataLoss("could not determine whether unlogged tables have rows, which a failover would lose: "
                    + names(notExamined));
        }
        draft.detail("unlogged tables are not replicated, and are empty after a failover or switchover");
    }

    private void examine(Catalog.Database database, Catalog catalog, Catalog stored) throws IOException {
        Catalog.TableVisitor visitor = (table, rows) -> visit(database, table, rows);
        try {
            catalog.visitUnloggedTables(database, visitor);
        } catch (IOException refused) {
            stored.visitUnloggedTables(database, visitor);
        }
    }

    private boolean visit(Catalog.Database database, String table, Catalog.RowCheck rows) {
        if (deadline.hasPassed()) {
            notExamined.add("the remaining tables of database " + database.name() + " (the time limit was reached)");
            return false;
        }
        String name = database.name() + "." + table;
        try {
            if (rows.hasRows()) {
                withRows.add(name);
            }
        } catch (IOException e) {
            notExamined.add(name + " (" + FailureText.of(e) + ")");
        }
        return true;
    }

    private String names(NameList names) {
        return names + (names.isAbbreviated() && !listsAll ? " (--all lists them)" : "");
    }
}
