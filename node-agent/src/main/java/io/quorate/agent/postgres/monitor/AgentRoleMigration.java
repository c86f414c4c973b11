package io.quorate.agent.postgres.monitor;

import io.quorate.agent.os.SmallFiles;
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
final class AgentRoleMigration {
    private static final Logger LOG = LoggerFactory.getLogger(AgentRoleMigration.class);

    private final ServerContext context;
    private boolean isUpToDate;
    private boolean isReloadPending;

    AgentRoleMigration(ServerContext context) {
        this.context = context;
    }

    /** Updates the files of a running server and reloads it. If that fails, it is retried at the next observation. */
    void bringUpToDate(Deadline deadline) throws IOException, InterruptedException {
        if (isUpToDate) {
            return;
        }
        boolean isOurs = Files.exists(context.files().ident())
                && Files.exists(context.files().hba());
        if (isOurs
                && (isReloadPending
                        || !isRoleIn(SmallFiles.readAllBytes(context.files().ident())))) {
            isReloadPending = true;
            try {
                // First write the pg_hba.conf rules that keep other clients from using the role.
                boolean areLinesNew = context.live().refreshAdmission();
                boolean areMapsNew = new ManagedFiles(context).writeIdent();
                context.programs().reload(deadline);
                LOG.atInfo()
                        .addKeyValue("node", context.settings().node())
                        .addKeyValue("pg_ident", areMapsNew)
                        .addKeyValue("pg_hba", areLinesNew)
                        .log(
                                "added the agents' own role to the authentication files of a server that an earlier agent version started");
            } catch (OperationFailed e) {
                return;
            }
        }
        isUpToDate = true;
    }

    private static boolean isRoleIn(byte[] lines) {
        return new String(lines, StandardCharsets.ISO_8859_1).contains(ServerSessions.AGENT_ROLE);
    }
}
