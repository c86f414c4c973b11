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

/** A server that an agent of an earlier version has started does not know the agents' own role: it is told once. */
final class EntryLines {
    private static final Logger LOG = LoggerFactory.getLogger(EntryLines.class);

    private final ServerContext on;
    private boolean areKnown;
    private boolean isUntold;

    EntryLines(ServerContext on) {
        this.on = on;
    }

    /** While a server runs. Whoever cannot be told of that now is told at the next look. */
    void bringUpToDate(Deadline deadline) throws IOException, InterruptedException {
        if (areKnown) {
            return;
        }
        boolean isOurs =
                Files.exists(on.files().ident()) && Files.exists(on.files().hba());
        if (isOurs && (isUntold || !isRoleIn(Files.readAllBytes(on.files().ident())))) {
            isUntold = true;
            try {
                // First the lines that keep everybody else from that role.
                boolean areLinesNew = on.live().refreshAdmission();
                boolean areMapsNew = new ManagedFiles(on).writeIdent();
                on.programs().reload(deadline);
                LOG.atInfo()
                        .addKeyValue("node", on.settings().node())
                        .addKeyValue("pg_ident", areMapsNew)
                        .addKeyValue("pg_hba", areLinesNew)
                        .log("a server that an earlier version has started was told of the agents' own role");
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
