package io.quorate.agent.feature.detach;

import io.quorate.agent.postgres.repair.ClusterRoles;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

/**
 * Provides the psql script that drops Quorate's roles. The detach cannot drop them itself: the cluster needs them until
 * its server has stopped, and the detached server must not be written to while the detach can still be undone.
 *
 * @param wasAdopted true if the server is known to have existed before Quorate; only then is an unused application
 *     role or database dropped too
 */
record RoleRemoval(boolean wasAdopted) {
    static final String SCRIPT = "drop-roles.sql";

    private static final String ROLES = ServerSessions.AGENT_ROLE + ", " + UpstreamConfig.REPLICATION_ROLE;

    String script() throws IOException {
        try (InputStream text = Objects.requireNonNull(RoleRemoval.class.getResourceAsStream(SCRIPT), SCRIPT)) {
            return variable("agent_role", ServerSessions.AGENT_ROLE)
                    + variable("replication_role", UpstreamConfig.REPLICATION_ROLE)
                    + variable("created_comment", ClusterRoles.CREATED_COMMENT)
                    + variable("was_adopted", Boolean.toString(wasAdopted))
                    + new String(text.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String variable(String name, String value) {
        return "\\set " + name + " '" + value + "'\n";
    }

    /** Returns the instructions for the operator, given the command that runs the script. */
    List<String> instructions(String command) {
        return List.of(
                "then drop Quorate's roles, of which " + ServerSessions.AGENT_ROLE + " is a superuser:",
                "  " + command,
                "the script runs these statements, the first two in every database in which the roles have objects or"
                        + " privileges:",
                "  REASSIGN OWNED BY " + ROLES + " TO CURRENT_USER;",
                "  DROP OWNED BY " + ROLES + ";",
                "  DROP ROLE " + ROLES + ";",
                wasAdopted
                        ? "it also drops the application's database and role (app by default), but only if Quorate"
                                + " created them and they are empty and unused"
                        : "the application's database and role (app by default) stay, because they may hold your data");
    }
}
