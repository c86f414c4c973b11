package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigText;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * What {@code ALTER SYSTEM} has written ({@code postgresql.auto.conf}). PostgreSQL reads it after every other file, so a setting
 * of Quorate's in it would win; pg_rewind and pg_basebackup bring the file of another node.
 *
 * @param kept the raw text without the settings that no node may have
 * @param removed those
 */
record AutoConfig(String kept, List<ForeignSetting> removed) {
    /** For people. */
    static final String AUTHOR = "ALTER SYSTEM";

    AutoConfig {
        removed = List.copyOf(removed);
    }

    static AutoConfig clean(String text) {
        return without(text, setting -> setting.refusal().isPresent());
    }

    static AutoConfig without(String text, Predicate<ForeignSetting> isUnwanted) {
        StringBuilder kept = new StringBuilder();
        List<ForeignSetting> removed = new ArrayList<>();
        ConfigText.lines(text).forEach(line -> {
            ForeignSetting setting =
                    new ForeignSetting(ConfigText.nameIn(line).orElse(""), ConfigText.valueIn(line), AUTHOR);
            if (isUnwanted.test(setting)) {
                removed.add(setting);
            } else {
                kept.append(line);
            }
        });
        return new AutoConfig(kept.toString(), removed);
    }
}
