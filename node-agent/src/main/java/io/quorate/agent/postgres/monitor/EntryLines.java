package io.quorate.agent.postgres.monitor;

import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSessions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds the agents' own role to pg_hba.conf and pg_ident.conf, once, on a server that an earlier agent version started
 * without it.
 */
final class EntryLines {
    private static final Logger LOG = LoggerFactory.getLogger(EntryLines.class);

    private final ServerContext on;
    private boolean areKnown;
    private boolean isUntold;

    EntryLines(ServerContext on) {
        this.on = on;
    }

    /** Updates the files of a running server and reloads it. If that fails, it is retried at the next observation. */
    void bringUpToDate(Deadline deadline) throws IOException, InterruptedException {
        if (areKnown) {
            return;
        }
        boolean isOurs =
                Files.exists(on.files().ident()) && Files.exists(on.files().hba());
        if (isOurs && (isUntold || !isRoleIn(Files.readAllBytes(on.files().ident())))) {
            isUntold = true;
            try {
                // First write the pg_hba.conf rules that keep other clients from using the role.
                boolean areLinesNew = on.live().refreshAdmission();
                boolean areMapsNew = new ManagedFiles(on).writeIdent();
                on.programs().reload(deadline);
                LOG.atInfo()
                        .addKeyValue("node", on.settings().node())
                        .addKeyValue("pg_ident", areMapsNew)
                        .addKeyValue("pg_hba", areLinesNew)
                        .log("added the agents' own role to the authentication files of a server that an earlier agent version started");
            } catch (OperationFailed e) {
                return;
            }
        }
        areKnown = true;
    }

    private static boolean isRoleIn(byte[] lines) {
        return new String(lines, StandardCharsets.ISO_8859_1).contains(ServerSessions.AGENT_ROLE);
    }
}
