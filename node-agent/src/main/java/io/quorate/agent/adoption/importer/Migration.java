package io.quorate.agent.adoption.importer;

import io.quorate.agent.config.ConfigException;
import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads what has looked after a PostgreSQL until now: Patroni's file or repmgr's, told apart by what stands in it. Pure. */
public final class Migration {
    static final String NEITHER =
            "is neither Patroni's configuration (scope, name, postgresql), nor what 'patronictl show-config' prints, nor"
                    + " repmgr's (node_name, conninfo)";

    private Migration() {}

    /**
     * What the file does not say.
     *
     * @param cluster its name here; empty for the one in the file
     * @param standbys the other nodes with data
     * @param shown what {@code patronictl show-config} prints
     * @param environment as Patroni has it
     */
    public record Known(
            Optional<String> cluster,
            Set<NodeId> standbys,
            Optional<ForeignText> shown,
            Map<String, String> environment) {
        public Known {
            standbys = Set.copyOf(standbys);
            environment = Map.copyOf(environment);
        }
    }

    /** @throws ConfigException naming every value that cannot be taken over as it is */
    public static Imported of(ForeignText text, Known known) throws ConfigException {
        return text.isAssignments() ? new RepmgrImport(text, known).run() : new PatroniImport(text, known).run();
    }
}
