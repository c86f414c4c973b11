package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Turns a base backup of this host's server into a database system of its own, which cannot use the original's subscriptions. */
public final class ClonedData {
    /** Without a slot name, a subscription cannot be enabled or refreshed, and DROP SUBSCRIPTION leaves the publisher's slot alone. */
    private static final String DETACH_SUBSCRIPTIONS = """
            WITH changed AS (UPDATE pg_subscription SET subenabled = false, subslotname = NULL RETURNING subname)
            SELECT string_agg(subname, ', ' ORDER BY subname) FROM changed""";

    /** Omits all options but the address, because some wrappers keep passwords there. */
    private static final String FOREIGN_SERVERS = """
            SELECT string_agg(srvname || coalesce(' (' || (SELECT string_agg(o, ' ') FROM unnest(srvoptions) o
            WHERE o ~ '^(host|hostaddr|port)=') || ')', ''), ', ' ORDER BY srvname) FROM pg_foreign_server""";

    private final ServerContext context;
    private final ServerFiles files;
    private final ScratchServer server;

    public ClonedData(ServerContext context, Path directory) {
        this.context = context;
        this.files = new ServerFiles(directory, context.files().state());
        this.server = new ScratchServer(context, directory, ScratchServer.Use.RESTORE);
    }

    /** Recovers and separates the data, and returns messages about its subscriptions and foreign servers. */
    public List<String> separate(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        new StandingFence(files.data()).removePermanently();
        context.writer().write(files.data().resolve("recovery.signal"), "");
        List<String> report = new ArrayList<>();
        try {
            recover(deadline);
            String subscriptions = query(server.maintenanceDatabase(), DETACH_SUBSCRIPTIONS, deadline);
            if (!subscriptions.isEmpty()) {
                report.add("disabled the subscriptions in the copy: " + subscriptions);
            }
            String databases = query(server.maintenanceDatabase(), ListedDatabase.QUERY, deadline);
            for (ListedDatabase database :
                    ListedDatabase.parse(databases.lines().toList())) {
                String servers = database.acceptsConnections() ? query(database.uri(), FOREIGN_SERVERS, deadline) : "";
                if (!servers.isEmpty()) {
                    report.add("warning: database " + database.quotedName() + " can change these foreign servers: "
                            + servers);
                }
            }
            server.shutDown(deadline);
        } finally {
            server.stopAndCleanUp();
        }
        var _ = new NewIdentity(context.writer(), server.programs(deadline)).assignTo(files, deadline);
        return report;
    }

    /** Returns a database that accepts connections. Valid after {@link #separate}. */
    public String maintenanceDatabase() {
        return server.maintenanceDatabase();
    }

    private void recover(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try {
            server.serve(
                    new WalSupply(Optional.empty(), Optional.empty(), Optional.of(files.wal()), true),
                    "could not start a server on the clone",
                    deadline);
        } catch (OperationFailed e) {
            if (server.hasRefusedTablespace()) {
                throw new OperationFailed(
                        "the latest WAL creates a tablespace, which the clone would share with this node:"
                                + " run 'SELECT pg_switch_wal(); CHECKPOINT' on the primary, and repeat the command");
            }
            throw e;
        }
    }

    private String query(String database, String query, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ProgramRun run = server.script(database, query, line -> {}, deadline);
        if (!run.isSuccess()) {
            throw new OperationFailed("could not query the clone: psql " + run.summary());
        }
        return server.scriptOutput();
    }
}
