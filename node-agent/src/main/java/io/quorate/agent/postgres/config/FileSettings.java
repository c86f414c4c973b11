package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What this node's configuration files say besides Quorate's own, as PostgreSQL has read them, and what of it no node may have. Pure.
 *
 * @param bySystem what ALTER SYSTEM has written, which wins over everything
 * @param byUser from the user's own file and what it includes, in the order in which it is read
 */
record FileSettings(List<ForeignSetting> bySystem, List<ForeignSetting> byUser) {
    private static final String LIST = "synchronous_standby_names";

    FileSettings {
        bySystem = List.copyOf(bySystem);
        byUser = List.copyOf(byUser);
    }

    /**
     * What ALTER SYSTEM has to lose.
     *
     * @param isPrimary then for whom commits wait is put right by whoever proves that they do, and sees the other list in force
     */
    List<ForeignSetting> toTakeBack(boolean isPrimary) {
        return bySystem.stream()
                .filter(setting -> setting.refusal().isPresent())
                .filter(setting -> !isPrimary || !setting.name().equalsIgnoreCase(LIST))
                .toList();
    }

    /** Whether somebody had commits wait for others, or nobody. */
    static boolean isList(ForeignSetting setting) {
        return setting.name().equalsIgnoreCase(LIST);
    }

    /** Names that can have floors. */
    static Iterable<String> lowest() {
        return SettingsRules.FLOORS.keySet();
    }

    /** A file that is read after the user's. */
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

    /** For people: what they have written and is not so. */
    List<String> withoutEffect() {
        List<String> problems = new ArrayList<>();
        refused()
                .forEach(setting -> problems.add(
                        setting + " has no effect: " + setting.refusal().orElse("")));
        return problems;
    }

    /** Of each name only the last one counts. */
    private List<ForeignSetting> refused() {
        Map<String, ForeignSetting> last = new LinkedHashMap<>();
        byUser.forEach(setting -> last.put(setting.name(), setting));
        return last.values().stream()
                .filter(setting -> setting.refusal().isPresent())
                .toList();
    }
}
