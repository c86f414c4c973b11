package io.quorate.agent.feature.adoption;

import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.format.Catalog;
import io.quorate.agent.postgres.session.ExternalSocket;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.io.IOException;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Queries the system catalogs and views of a running server that Quorate does not manage yet. */
final class RunningCatalog implements Catalog {
    private static final String UNLOGGED_TABLES = "SELECT nspname || '.' || relname, format('%I.%I', nspname, relname)"
            + " FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace"
            + " WHERE relpersistence = 'u' AND relkind = 'r' ORDER BY n.oid, relname";

    /** Only a standby reports a replay position. pg_receivewal and Barman report none. */
    private static final String CONSUMERS = "SELECT slot_name, host(client_addr), replay_lsn IS NOT NULL"
            + " FROM pg_replication_slots JOIN pg_stat_replication ON pid = active_pid"
            + " WHERE slot_type = 'physical' AND NOT temporary AND state IN ('catchup', 'streaming') ORDER BY 1";

    private final ExternalSocket socket;
    private final Deadline deadline;

    /**
     * A client that is streaming from a physical replication slot.
     *
     * @param address the client's IP address; empty for a Unix-domain socket
     */
    record SlotConsumer(String slot, Optional<String> address, boolean isStandby) {}

    RunningCatalog(ExternalSocket socket, Deadline deadline) {
        this.socket = socket;
        this.deadline = deadline;
    }

    @Override
    public Map<String, Role> roles() throws IOException {
        Map<String, Role> roles = new HashMap<>();
        try (ServerSession session = socket.open(UpstreamConfig.DATABASE, deadline)) {
            session.visitRows("SELECT rolname, rolsuper, rolcanlogin FROM pg_roles", row -> {
                roles.put(row.get(0).orElseThrow(), new Role(isTrue(row.get(1)), isTrue(row.get(2))));
                return true;
            });
        } catch (SQLException e) {
            throw new IOException(e.getMessage(), e);
        }
        return roles;
    }

    @Override
    public List<Database> databases() throws IOException {
        return rows("SELECT oid, datname FROM pg_database ORDER BY 2").stream()
                .map(row -> new Database(
                        Long.parseLong(row.get(0).orElseThrow()), row.get(1).orElseThrow()))
                .toList();
    }

    @Override
    public void visitUnloggedTables(Database database, TableVisitor visitor) throws IOException {
        try (ServerSession session = socket.open(database.name(), deadline)) {
            session.visitRows(
                    UNLOGGED_TABLES,
                    row -> visitor.visit(
                            row.get(0).orElseThrow(),
                            () -> hasRows(session, row.get(1).orElseThrow())));
        } catch (SQLException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static boolean hasRows(ServerSession session, String quotedName) throws IOException {
        try {
            return session.isTrue("SELECT EXISTS (SELECT FROM ONLY " + quotedName + ")");
        } catch (SQLException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    List<SlotConsumer> slotConsumers() throws IOException {
        return rows(CONSUMERS).stream()
                .map(row -> new SlotConsumer(row.get(0).orElseThrow(), row.get(1), isTrue(row.get(2))))
                .toList();
    }

    /** Returns the parameters whose values in the files take effect only at the next start. */
    List<String> parametersPendingRestart() throws IOException {
        return rows("SELECT name FROM pg_settings WHERE pending_restart UNION SELECT lower(name) FROM pg_file_settings"
                        + " WHERE error = 'setting could not be applied' ORDER BY 1")
                .stream()
                .map(row -> row.get(0).orElseThrow())
                .toList();
    }

    private List<List<Optional<String>>> rows(String query) throws IOException {
        try (ServerSession session = socket.open(UpstreamConfig.DATABASE, deadline)) {
            return session.rows(query);
        } catch (SQLException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static boolean isTrue(Optional<String> value) {
        return value.equals(Optional.of("t"));
    }
}
