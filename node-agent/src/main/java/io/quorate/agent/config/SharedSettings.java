package io.quorate.agent.config;

import io.quorate.agent.config.LoadedConfig.EffectiveValue;
import io.quorate.consensus.model.ClusterSettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Defines the settings that must or should be the same on every node. They are copied from an existing agent's
 * configuration to that of a joining node.
 */
public final class SharedSettings {
    private static final List<Setting<?>> ALL = List.of(
            Schema.LEASE_DURATION,
            Schema.LEASE_MARGIN,
            Schema.LEASE_RENEWAL_INTERVAL,
            Schema.DURABILITY,
            Schema.ACKNOWLEDGEMENTS,
            Schema.MAX_LAG_ON_FAILOVER,
            Schema.EAGER_FAILOVER,
            Schema.RAFT_ELECTION_TIMEOUT_MIN,
            Schema.RAFT_ELECTION_TIMEOUT_MAX,
            Schema.STATUS_INTERVAL,
            Schema.POSTGRES_SUPERUSER,
            Schema.POSTGRES_APPLICATION_ROLE,
            Schema.POSTGRES_APPLICATION_DATABASE);

    private SharedSettings() {}

    /**
     * Returns the shared settings by path, formatted as in the file. Settings with their default value are omitted, and
     * so are the PostgreSQL settings on a witness.
     */
    public static Map<String, String> of(AgentConfig config) {
        ClusterSettings cluster = config.clusterSettings();
        Map<Setting<?>, Object> values = new LinkedHashMap<>();
        values.put(Schema.LEASE_DURATION, cluster.leaseDuration());
        values.put(Schema.LEASE_MARGIN, cluster.leaseMargin());
        values.put(Schema.LEASE_RENEWAL_INTERVAL, cluster.renewalInterval());
        values.put(Schema.DURABILITY, cluster.durability());
        values.put(Schema.ACKNOWLEDGEMENTS, cluster.acknowledgements());
        values.put(Schema.MAX_LAG_ON_FAILOVER, cluster.maxLagOnFailoverBytes());
        values.put(Schema.EAGER_FAILOVER, cluster.eagerFailover());
        values.put(Schema.RAFT_ELECTION_TIMEOUT_MIN, config.raft().electionTimeoutMin());
        values.put(Schema.RAFT_ELECTION_TIMEOUT_MAX, config.raft().electionTimeoutMax());
        values.put(Schema.STATUS_INTERVAL, config.statusInterval());
        config.postgres().ifPresent(server -> {
            values.put(Schema.POSTGRES_SUPERUSER, server.superuser());
            values.put(Schema.POSTGRES_APPLICATION_ROLE, server.applicationRole());
            values.put(Schema.POSTGRES_APPLICATION_DATABASE, server.applicationDatabase());
        });
        Map<String, String> texts = new TreeMap<>();
        values.forEach((setting, value) -> {
            if (!value.equals(setting.format().read(setting.defaultText()))) {
                texts.put(setting.path(), EffectiveValue.text(value));
            }
        });
        return texts;
    }

    /**
     * Returns true if this version knows the path as a shared setting. A later version may send additional ones, which
     * this version would reject in its configuration file.
     */
    static boolean isShared(String path) {
        return ALL.stream().anyMatch(setting -> setting.path().equals(path));
    }
}
