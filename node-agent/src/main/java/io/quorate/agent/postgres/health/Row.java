package io.quorate.agent.postgres.health;

import io.quorate.agent.postgres.datadir.ConfigFileBytes;
import java.util.List;
import java.util.Optional;

/** Reads the columns of one result row. */
record Row(List<Optional<String>> columns) {
    boolean isTrue(int column) {
        return columns.get(column).filter("t"::equals).isPresent();
    }

    boolean isNull(int column) {
        return columns.get(column).isEmpty();
    }

    /** Returns the empty string for NULL. */
    String text(int column) {
        return columns.get(column).orElse("");
    }

    long number(int column) {
        return Long.parseLong(columns.get(column).orElseThrow());
    }

    /** Reads a column that was selected with {@link ConfigFileBytes#bytes}, because shared catalogs mix the encodings of all databases. */
    String name(int column) {
        return ConfigFileBytes.read(columns.get(column)).orElse("");
    }
}
