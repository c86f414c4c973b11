package io.quorate.agent.feature.adoption;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.format.Catalog;
import io.quorate.agent.postgres.format.StoredCatalog;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Performs the checks before an adoption that concern roles, databases and tables. */
final class CatalogPreflight {
    private static final Duration TABLES_LIMIT = Duration.ofSeconds(20);

    private final ServerConfig settings;
    private final StoredCatalog stored;

    CatalogPreflight(ServerConfig settings, StoredCatalog stored) {
        this.settings = settings;
        this.stored = stored;
    }

    /**
     * Runs the checks.
     *
     * @param running the catalog of the server, if one is running and accepts the agent's login
     */
    void check(AdoptionReport.Draft draft, Optional<RunningCatalog> running, Deadline deadline) {
        Catalog catalog = running.isPresent() ? running.get() : stored;
        try {
            Map<String, Catalog.Role> roles = catalog.roles();
            List<String> databases =
                    catalog.databases().stream().map(Catalog.Database::name).toList();
            checkRequired(draft, roles, databases);
            List<String> created = new ArrayList<>();
            checkOwnRoles(draft, roles, created);
            if (settings.createsApplication()) {
                checkApplication(draft, roles, databases, created);
            }
            if (!created.isEmpty()) {
                draft.change("the adoption creates " + String.join(", ", created));
            }
            new UnloggedTables(deadline.atMost(TABLES_LIMIT), draft.isComplete()).check(draft, catalog, stored);
        } catch (IOException e) {
            draft.warn("could not read the system catalogs, so the roles, the databases and the unlogged"
                    + " tables were not checked: " + FailureText.of(e));
        }
    }

    private void checkRequired(AdoptionReport.Draft draft, Map<String, Catalog.Role> roles, List<String> databases) {
        if (!new Catalog.Role(true, true).equals(roles.get(settings.superuser()))) {
            draft.warn("the agent cannot manage this server: role " + settings.superuser()
                    + " does not exist, or lacks SUPERUSER or LOGIN. Set postgres.superuser to a superuser");
        }
        if (!databases.contains(UpstreamConfig.DATABASE)) {
            draft.warn("no standby can be cloned: database " + UpstreamConfig.DATABASE + " does not exist. Create it");
        }
    }

    private static void checkOwnRoles(
            AdoptionReport.Draft draft, Map<String, Catalog.Role> roles, List<String> created) {
        String replication = "role " + UpstreamConfig.REPLICATION_ROLE;
        if (roles.containsKey(UpstreamConfig.REPLICATION_ROLE)) {
            draft.warn(
                    replication + " already exists, and Quorate takes it over: it gets this cluster's replication"
                            + " password, LOGIN and REPLICATION, and loses its settings. If another program uses it, rename it");
        } else {
            created.add(replication + " (LOGIN, REPLICATION)");
        }
        String agent = "role " + ServerSessions.AGENT_ROLE;
        Catalog.Role existing = roles.get(ServerSessions.AGENT_ROLE);
        if (existing == null) {
            created.add(agent + " (LOGIN, SUPERUSER; only the agent can use it)");
        } else if (existing.isSuperuser()) {
            draft.change(agent + " already exists, and only the agent can log in with it afterwards");
        } else {
            draft.warn(agent + " already exists, and Quorate reserves the name: clients can no longer log in with it,"
                    + " and it becomes a superuser unless it has members or owns objects. Rename it");
        }
    }

    private void checkApplication(
            AdoptionReport.Draft draft, Map<String, Catalog.Role> roles, List<String> databases, List<String> created) {
        int ownObjects = created.size();
        String role = "role " + settings.applicationRole();
        String password = settings.secrets().resolve("application.password").toString();
        if (roles.containsKey(settings.applicationRole())) {
            draft.change(role + " already exists, and keeps its password and attributes; " + password + " is not used");
        } else {
            created.add(role + " (LOGIN, with the password in " + password + ")");
        }
        String database = "database " + settings.applicationDatabase();
        if (databases.contains(settings.applicationDatabase())) {
            draft.detail(database + " already exists, and keeps its owner and privileges");
        } else {
            created.add(database + " (owned by " + role + ")");
        }
        if (created.size() > ownObjects) {
            int last = created.size() - 1;
            created.set(
                    last,
                    created.get(last)
                            + ". To create no application role or database, set postgres.create_application to false");
        }
    }
}
