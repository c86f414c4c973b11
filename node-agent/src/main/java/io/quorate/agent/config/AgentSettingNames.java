package io.quorate.agent.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Recognizes the agent's settings among the names of cluster-wide parameters. PostgreSQL accepts any name with a dot, so
 * such a setting would be stored without having an effect.
 */
public final class AgentSettingNames {
    private static final List<String> PATHS =
            Schema.NODE_SETTINGS.stream().map(Setting::path).toList();

    private static final Set<String> MEMBER_PROPERTIES =
            Set.of(PeerSettings.PRIORITY.path(), PeerSettings.SYNC.path(), Schema.PEERS);

    /** The extension pgsql-http uses this prefix too, as in {@code http.timeout_msec}. */
    private static final String EXTENSION_PREFIX = "http.";

    private AgentSettingNames() {}

    /**
     * Explains where the setting belongs, if the name is that of an agent setting or a misspelling of one. Outside the
     * agent's sections only a single typing error counts, so that the parameters of extensions are not affected.
     */
    public static Optional<String> explain(String name) {
        if (MEMBER_PROPERTIES.contains(name) || name.startsWith(Schema.PEERS + ".")) {
            return Optional.of("it describes cluster members, not PostgreSQL; use 'clusterctl member'");
        }
        if (PATHS.contains(name)) {
            return Optional.of("it is a setting of the agent, not a PostgreSQL parameter; " + remedy(name));
        }
        return NearMiss.of(name, PATHS)
                .filter(path -> section(path).isPresent())
                .filter(path ->
                        NearMiss.editDistance(name, path) <= (section(path).equals(section(name)) ? 3 : 1))
                .map(path -> "it resembles the agent setting " + path + ", which is not a PostgreSQL parameter; "
                        + remedy(path));
    }

    /** Explains why the name is not allowed, if it begins with the name of a section of the agent configuration file. */
    public static Optional<String> explainPrefix(String name) {
        return section(name)
                .filter(prefix -> !prefix.equals(EXTENSION_PREFIX))
                .filter(prefix -> PATHS.stream().anyMatch(path -> path.startsWith(prefix)))
                .map(prefix -> "names that begin with \"" + prefix
                        + "\" belong to the agent configuration file, which 'quorate-agent check' lists");
    }

    private static Optional<String> section(String name) {
        return Optional.of(name.substring(0, name.indexOf('.') + 1)).filter(prefix -> !prefix.isEmpty());
    }

    private static String remedy(String path) {
        if (ActiveSettings.POLICY.containsKey(path)) {
            return "change it with 'clusterctl policy set'";
        }
        return ActiveSettings.FIXED_AT_FIRST_START.contains(path)
                ? "it is read from the agent configuration file, and cannot be changed after the node's first start"
                : "set it in the agent configuration file of each node, and "
                        + (ActiveSettings.isReloadable(path) ? "reload" : "restart") + " the agent";
    }
}
