package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The settings in this node's configuration files other than Quorate's own, as PostgreSQL has read them. Determines
 * which of them are not allowed on any node.
 *
 * @param bySystem the settings written by ALTER SYSTEM, which override all other files
 * @param byUser the settings from the user's own file and its includes, in reading order
 */
record FileSettings(List<ForeignSetting> bySystem, List<ForeignSetting> byUser) {
    private static final String STANDBY_NAMES = "synchronous_standby_names";

    FileSettings {
        bySystem = List.copyOf(bySystem);
        byUser = List.copyOf(byUser);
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

    /** Returns the user settings that are not allowed. Only the last occurrence of each name counts. */
    private List<ForeignSetting> refused() {
        Map<String, ForeignSetting> last = new LinkedHashMap<>();
        byUser.forEach(setting -> last.put(setting.name(), setting));
        return last.values().stream()
                .filter(setting -> setting.refusal().isPresent())
                .toList();
    }
}
