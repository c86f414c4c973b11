package io.quorate.agent.feature.settings;

import io.quorate.agent.config.AgentSettingNames;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.config.ReplicationTimeouts;
import io.quorate.common.ClusterOption;
import io.quorate.common.SecretMask;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds cluster-wide parameters that PostgreSQL accepts but that would have no effect. Earlier versions have stored such
 * parameters, so only new and changed values are refused. This class has no side effects.
 */
final class IneffectiveParameters {
    /** Prefixes that are mistaken for valid ones, most of them from Patroni's configuration. */
    private static final Map<String, String> MISTAKEN_PREFIXES = Map.of(
            "backups.",
            "the backup parameters begin with \"" + BackupPlan.PREFIX + "\"",
            "dumps.",
            "the dump parameters begin with \"" + DumpPlan.PREFIX + "\"",
            "postgresql.",
            "write the name of a PostgreSQL parameter without this prefix",
            "tags.no",
            "Quorate has no tags; use 'clusterctl member set', or load_balance in the agent configuration file");

    private IneffectiveParameters() {}

    /**
     * Returns a message for each new or changed parameter that would have no effect.
     *
     * @param earlierAgents the nodes whose agents reserve more parameters than this one
     */
    static List<String> refusals(Map<String, String> stored, Map<String, String> wanted, List<NodeId> earlierAgents) {
        List<String> refusals = new ArrayList<>();
        wanted.forEach((name, value) -> {
            if (!value.equals(stored.get(name))) {
                unknownBackupName(name).ifPresent(refusals::add);
                ClusterOption.error(name, value).ifPresent(refusals::add);
                AgentSettingNames.explain(name)
                        // An adopted server may have an application's variable with such a prefix.
                        .or(() -> stored.containsKey(name) ? Optional.empty() : explainPrefix(name))
                        .or(() -> explainEarlierAgents(name, earlierAgents))
                        .ifPresent(reason -> refusals.add(name + " cannot be set: " + reason));
            }
        });
        return refusals;
    }

    /** Returns a message for each stored parameter that has no effect. */
    static List<String> notes(Map<String, String> stored) {
        List<String> notes = new ArrayList<>();
        stored.forEach((name, value) -> AgentSettingNames.explain(name)
                .or(() -> unknownBackupName(name))
                .ifPresent(reason -> notes.add("the cluster-wide parameter " + name + " = '"
                        + SecretMask.value(name, value)
                        + "' has no effect: " + reason + "; remove it with 'clusterctl settings set --reset " + name
                        + "'")));
        return notes;
    }

    static Optional<String> unknownBackupName(String name) {
        return BackupPlan.unknownName(name).or(() -> DumpPlan.unknownName(name));
    }

    private static Optional<String> explainPrefix(String name) {
        return AgentSettingNames.explainPrefix(name)
                .or(() -> MISTAKEN_PREFIXES.entrySet().stream()
                        .filter(prefix -> name.startsWith(prefix.getKey()))
                        .map(Map.Entry::getValue)
                        .findFirst());
    }

    /** An earlier agent would override the value, and as coordinator would refuse every change until it is removed. */
    private static Optional<String> explainEarlierAgents(String name, List<NodeId> earlierAgents) {
        return ReplicationTimeouts.isReservedByEarlierAgents(name) && !earlierAgents.isEmpty()
                ? Optional.of("the earlier version of Quorate on " + Wording.list(earlierAgents)
                        + " reserves this parameter; upgrade all agents first")
                : Optional.empty();
    }
}
