package io.quorate.agent.feature.adoption.importer;

import io.quorate.common.LikelySecrets;
import io.quorate.common.SecretMask;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Generates the shell commands that apply PostgreSQL settings to a running cluster. */
public final class SettingsCommands {
    private static final String SET = "clusterctl settings set";
    private static final String RESTART = "clusterctl restart --pending";
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_@%+=:,./-]+");

    private SettingsCommands() {}

    /** Returns the command lines in execution order, or an empty list if there are no settings. */
    public static List<String> of(PostgresSettings settings) {
        List<String> arguments = new ArrayList<>();
        settings.parameters()
                .forEach((name, value) -> arguments.add(
                        shellQuote(name + "=" + (LikelySecrets.isParameter(name, value) ? SecretMask.HIDDEN : value))));
        settings.hbaLines().forEach(line -> arguments.add("--add-hba " + shellQuote(SecretMask.rule(line))));
        settings.identLines().forEach(line -> arguments.add("--add-ident " + shellQuote(line)));
        arguments.addAll(slots(settings, slot -> !slot.isLogical()));
        List<String> lines = new ArrayList<>(command(arguments));
        if (settings.hasLogicalSlots()) {
            // Logical slots require wal_level=logical to be in effect, and are usable on the standbys only after their
            // next restart.
            lines.add(RESTART);
            lines.addAll(command(slots(settings, PermanentSlot::isLogical)));
            lines.add(RESTART);
        }
        return lines;
    }

    private static List<String> slots(PostgresSettings settings, Predicate<PermanentSlot> isWanted) {
        return settings.slots().stream()
                .filter(isWanted)
                .map(slot -> "--add-slot "
                        + shellQuote(
                                slot.name() + (slot.isLogical() ? ":" + slot.database() + ":" + slot.plugin() : "")))
                .toList();
    }

    private static List<String> command(List<String> arguments) {
        return arguments.isEmpty()
                ? List.of()
                : (SET + " \\\n  " + String.join(" \\\n  ", arguments)).lines().toList();
    }

    /** Quotes arbitrary text as a single shell word. */
    public static String shellQuote(String text) {
        return PLAIN.matcher(text).matches() ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
