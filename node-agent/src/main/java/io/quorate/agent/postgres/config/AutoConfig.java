package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigText;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The content of {@code postgresql.auto.conf}, which {@code ALTER SYSTEM} writes. PostgreSQL reads this file last, so a
 * parameter in it would override one that Quorate manages. pg_rewind and pg_basebackup copy the file from another node.
 *
 * @param kept the raw text without the settings that are not allowed on any node
 * @param removed the settings that were removed from the text
 */
record AutoConfig(String kept, List<ForeignSetting> removed) {
    /** The name of this file's source in messages. */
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
