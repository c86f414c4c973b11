package io.quorate.agent.postgres.format;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Reads the system catalogs of a server that has not been adopted yet. No method changes the server or its files. */
public interface Catalog {
    /** The attributes of a role that matter for an adoption. */
    record Role(boolean isSuperuser, boolean canLogIn) {}

    record Database(long oid, String name) {}

    /** Receives the unlogged tables of a database. */
    interface TableVisitor {
        /**
         * Receives one table, and returns false to skip the remaining ones.
         *
         * @param name the table's name with its schema
         */
        boolean visit(String name, RowCheck rows);
    }

    /** Determines whether a table has rows. It is valid only during the visit of that table. */
    interface RowCheck {
        boolean hasRows() throws IOException;
    }

    /** Returns the roles by name. */
    Map<String, Role> roles() throws IOException;

    List<Database> databases() throws IOException;

    void visitUnloggedTables(Database database, TableVisitor visitor) throws IOException;
}
