package io.quorate.agent.feature.adoption;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.config.ListenerSettings;
import io.quorate.agent.postgres.config.ManagedValues;
import io.quorate.agent.postgres.config.OwnedSettings;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.config.SlotWalLimit;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.common.SecretMask;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reports the parameters that have another value under Quorate than the server's configuration gives them. */
final class ParameterChanges {
    /** The parameters that name the configuration files, which are reported separately. */
    private static final Set<String> LOCATIONS = Set.of("config_file", "data_directory", "hba_file", "ident_file");

    /** The parameters that have no effect on a primary, or whose change takes nothing away from clients. */
    private static final Pattern HARMLESS = Pattern.compile(
            "cluster_name|hot_standby|max_replication_slots|max_wal_senders|wal_log_hints|recovery_target.*");

    private static final String STANDBY_NAMES = "synchronous_standby_names";

    private final ServerContext context;
    private final Deadline deadline;

    ParameterChanges(ServerContext context, Deadline deadline) {
        this.context = context;
        this.deadline = deadline;
    }

    /**
     * Reports the changes. A value that the operator chose gets a warning, and the others share one line.
     *
     * @param clusterWide the parameters that become cluster-wide
     * @param keepsSlots true if the server has replication slots that become permanent
     */
    void check(AdoptionReport.Draft draft, int majorVersion, Map<String, String> clusterWide, boolean keepsSlots)
            throws IOException, OperationFailed, InterruptedException {
        Map<String, ConfigTree.Line> configured = new TreeMap<>();
        AdoptedSettings.lines(context)
                .forEach(line -> configured.put(line.content().name(), line));
        Map<String, String> values = new TreeMap<>(ManagedValues.of(context, majorVersion));
        values.keySet().removeIf(name -> !OwnedSettings.includes(name) && isSet(name, configured, clusterWide));
        clusterWide.forEach((name, value) -> {
            if (configured.containsKey(name)) {
                values.put(name, value);
            }
        });
        values.keySet()
                .removeIf(name ->
                        LOCATIONS.contains(name) || name.equals(STANDBY_NAMES) || ListenerSettings.isParameter(name));
        AdoptedListeners.report(draft, context.settings(), clusterWide);
        List<String> minor = new ArrayList<>();
        for (Map.Entry<String, String> value : values.entrySet()) {
            String name = value.getKey();
            ConfigTree.Line line = configured.get(name);
            String before = line == null ? defaultValue(name) : valueOf(line);
            if (isSame(name, before, value.getValue())) {
                continue;
            }
            String change = " from " + shown(name, before) + " to " + shown(name, value.getValue());
            if (line != null && !HARMLESS.matcher(name).matches()) {
                draft.warn(name + " (" + line.file() + ":" + line.number() + ") changes" + change
                        + SettingsRules.refusal(name, before)
                                .map(why -> ", because " + why)
                                .orElse(""));
            } else if (name.equals(SlotWalLimit.PARAMETER) && keepsSlots) {
                draft.warn(
                        name + " changes" + change + " and then follows the disk space of the nodes, so a slot"
                                + " whose consumer falls further behind is invalidated. To keep the WAL without a limit, set the parameter to -1 before the adoption");
            } else {
                minor.add(name + change);
            }
        }
        if (context.settings().certificate().isPresent() && !isSet("ssl", configured, clusterWide)) {
            minor.add("ssl from 'off' to 'on'");
        }
        if (!minor.isEmpty()) {
            draft.change("parameters: " + String.join(", ", minor));
        }
        ConfigTree.Line standbys = configured.get(STANDBY_NAMES);
        if (standbys != null && !valueOf(standbys).isBlank()) {
            draft.warn(STANDBY_NAMES + " = '" + valueOf(standbys) + "' no longer applies: commits wait only for"
                    + " Quorate's own standbys, as the setting durability specifies");
        }
    }

    private static boolean isSet(
            String name, Map<String, ConfigTree.Line> configured, Map<String, String> clusterWide) {
        return configured.containsKey(name) || clusterWide.containsKey(name);
    }

    private static String valueOf(ConfigTree.Line line) {
        return RawText.readable(line.content().value());
    }

    private static String shown(String name, String value) {
        return "'" + SecretMask.value(name, value) + "'";
    }

    /** Compares two values as PostgreSQL does, for which 60s equals 1min and true equals on. */
    private boolean isSame(String name, String one, String other) throws OperationFailed, InterruptedException {
        if (one.equals(other)) {
            return true;
        }
        // Only short words and numbers have several spellings. Other values may be secret, and stay out of the
        // arguments of a program.
        return Stream.of(one, other).allMatch(value -> value.matches("[A-Za-z_]{1,12}|[-0-9. ]+[A-Za-z]{0,3}"))
                && evaluate(name, List.of("-c", name + "=" + one))
                        .equals(evaluate(name, List.of("-c", name + "=" + other)));
    }

    private String defaultValue(String name) throws OperationFailed, InterruptedException {
        return evaluate(name, List.of());
    }

    /** Returns the value that a server without a configuration file would have with the given options. */
    private String evaluate(String name, List<String> options) throws OperationFailed, InterruptedException {
        List<String> arguments =
                new ArrayList<>(List.of("-D", context.files().data().toString(), "-c", "config_file=/dev/null"));
        arguments.addAll(options);
        arguments.addAll(List.of("-C", name));
        List<String> lines = context.programs()
                .output("postgres", arguments, deadline)
                .lines()
                .toList();
        return lines.isEmpty() ? "" : lines.getLast().strip();
    }
}
