package io.quorate.agent.adoption.importer;

import io.quorate.agent.config.ConfigException;
import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Imports a Patroni or repmgr configuration file, and detects the format from its content. This class has no side
 * effects.
 */
public final class Migration {
    static final String UNRECOGNIZED_FORMAT =
            "unrecognized file format: expected a Patroni configuration (scope, name, postgresql), the output of 'patronictl show-config', or a repmgr configuration (node_name, conninfo)";

    private Migration() {}

    /**
     * The inputs of an import that do not come from the file.
     *
     * @param cluster the name of the Quorate cluster; empty to use the name in the file
     * @param standbys the other data nodes
     * @param showConfig the output of {@code patronictl show-config}
     * @param environment Patroni's environment variables
     */
    public record Options(
            Optional<String> cluster,
            Set<NodeId> standbys,
            Optional<ImportSource> showConfig,
            Map<String, String> environment) {
        public Options {
            standbys = Set.copyOf(standbys);
            environment = Map.copyOf(environment);
        }
    }

    /**
     * Converts the file to a Quorate configuration.
     *
     * @throws ConfigException with a list of all values that cannot be imported as they are
     */
    public static Imported of(ImportSource text, Options options) throws ConfigException {
        return text.isAssignments() ? new RepmgrImport(text, options).run() : new PatroniImport(text, options).run();
    }
}
