package io.quorate.agent.postgres.rejoin;

import java.util.List;
import java.util.Optional;

/**
 * Summarizes the changes in a range of WAL.
 *
 * @param firstCommit the time of the first committed transaction, as PostgreSQL prints it; empty if there was none
 * @param tables the modified tables, those with the most records first, excluding system catalogs
 * @param moreTables the number of further tables that are not listed
 * @param catalogs the number of modified system catalogs and their indexes, which is nonzero whenever tables were
 *     created or altered
 */
record WalContents(
        long records,
        long commits,
        long aborts,
        Optional<String> firstCommit,
        Optional<String> lastCommit,
        List<Touched> tables,
        long moreTables,
        long catalogs) {

    WalContents {
        tables = List.copyOf(tables);
    }

    /**
     * A modified table with its indexes, or a file whose table is unknown.
     *
     * @param name the database, schema and table name, or the tablespace, database and file numbers
     */
    record Touched(String name, long records) {}
}
