package io.quorate.consensus.model;

import java.util.regex.Pattern;

/**
 * A replication slot that is preserved across failovers and switchovers.
 *
 * @param name at most 63 lower-case letters, digits and underscores
 * @param database the database of a logical slot; empty for a physical slot
 * @param plugin the output plugin of a logical slot; empty for a physical slot
 */
public record PermanentSlot(String name, String database, String plugin) {
    private static final Pattern NAME = Pattern.compile("[a-z0-9_]{1,63}");

    /**
     * Validates the slot definition.
     *
     * @throws IllegalArgumentException if PostgreSQL would reject the name, or only one of database and plugin is given
     */
    public PermanentSlot {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("invalid value \"" + name
                    + "\" for replication slot name: expected up to 63 lower-case letters, digits and underscores");
        }
        if (database.isEmpty() != plugin.isEmpty()) {
            throw new IllegalArgumentException(
                    "replication slot " + name + " must have both a database and a plugin, or neither");
        }
    }

    public boolean isLogical() {
        return !plugin.isEmpty();
    }
}
