package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.common.SecretMask;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The settings in this node's configuration files other than Quorate's own, as PostgreSQL has read them. Determines
 * which of them are not allowed on any node.
 *
 * @param bySystem the settings written by ALTER SYSTEM, which override all other files
 * @param byUser the settings from the user's own file and its includes, in reading order
 * @param clusterWide the cluster-wide parameters, by name
 */
record FileSettings(List<ForeignSetting> bySystem, List<ForeignSetting> byUser, Map<String, String> clusterWide) {
    private static final String STANDBY_NAMES = "synchronous_standby_names";

    FileSettings {
        bySystem = List.copyOf(bySystem);
        byUser = List.copyOf(byUser);
        clusterWide = Map.copyOf(clusterWide);
    }

    FileSettings(List<ForeignSetting> bySystem, List<ForeignSetting> byUser) {
        this(bySystem, byUser, Map.of());
    }

    /**
     * Returns the ALTER SYSTEM settings that must be reset.
     *
     * @param isPrimary if true, synchronous_standby_names is left out: the code that confirms that commits wait for
     *     standbys sees the wrong list in effect and repairs it
     */
    List<ForeignSetting> toReset(boolean isPrimary) {
        return bySystem.stream()
                .filter(setting -> setting.refusal().isPresent())
                .filter(setting -> !isPrimary || !setting.name().equalsIgnoreCase(STANDBY_NAMES))
                .toList();
    }

    /**
     * Returns true if the setting is synchronous_standby_names, which changes or disables the standbys that commits
     * wait for.
     */
    static boolean isStandbyNames(ForeignSetting setting) {
        return setting.name().equalsIgnoreCase(STANDBY_NAMES);
    }

    /** Returns the names of the parameters that have a required minimum value. */
    static Iterable<String> parametersWithMinimum() {
        return SettingsRules.FLOORS.keySet();
    }

    /** Returns the content of the file that enforces the minimum values. PostgreSQL reads it after the user's file. */
    String floors() {
        Map<String, String> floors = new TreeMap<>();
        refused().forEach(setting -> {
            String floor = SettingsRules.FLOORS.get(setting.name());
            if (floor != null) {
                floors.put(setting.name(), floor);
            }
        });
        StringBuilder text = new StringBuilder();
        floors.forEach((name, value) -> text.append(ConfigText.setting(name, value)));
        return text.toString();
    }

    /** Returns a message for each user setting that is overridden and has no effect. */
    List<String> withoutEffect() {
        List<String> problems = new ArrayList<>();
        refused()
                .forEach(setting -> problems.add(
                        setting + " has no effect: " + setting.refusal().orElse("")));
        return problems;
    }

    /**
     * Returns a message for each allowed value that another one hides. The messages omit this node's values, which may
     * be secret.
     */
    List<String> hidden() {
        Stream<String> byClusterWide = last(byUser)
                .filter(this::differsFromClusterWide)
                .map(setting -> setting.name() + " in " + setting.source() + " has no effect: the cluster-wide value '"
                        + SecretMask.value(setting.name(), clusterWide.getOrDefault(setting.name(), ""))
                        + "' overrides it; remove one of the two");
        Stream<String> byAlterSystem = last(bySystem)
                .filter(this::differsFromClusterWide)
                .map(setting -> "the cluster-wide parameter " + setting.name() + " = '"
                        + SecretMask.value(setting.name(), clusterWide.getOrDefault(setting.name(), ""))
                        + "' has no effect on this node: ALTER SYSTEM has set another value; run ALTER SYSTEM RESET "
                        + setting.name() + " on this node, then 'clusterctl reload'");
        return Stream.concat(byClusterWide, byAlterSystem).toList();
    }

    private boolean differsFromClusterWide(ForeignSetting setting) {
        return setting.refusal().isEmpty()
                && !clusterWide.getOrDefault(setting.name(), setting.value()).equals(setting.value());
    }

    /** Returns the user settings that are not allowed. */
    private List<ForeignSetting> refused() {
        return last(byUser).filter(setting -> setting.refusal().isPresent()).toList();
    }

    /** Returns the last occurrence of each name, which is the one that counts, with the name in lower case. */
    private static Stream<ForeignSetting> last(List<ForeignSetting> settings) {
        Map<String, ForeignSetting> last = new LinkedHashMap<>();
        for (ForeignSetting setting : settings) {
            String name = setting.name().toLowerCase(Locale.ROOT);
            last.put(name, new ForeignSetting(name, setting.value(), setting.source()));
        }
        return last.values().stream();
    }
}
