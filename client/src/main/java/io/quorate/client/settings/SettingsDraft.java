package io.quorate.client.settings;

import io.quorate.common.HbaRuleTypes;
import io.quorate.common.SecretMask;
import io.quorate.proto.v1.Parameter;
import io.quorate.proto.v1.PermanentSlot;
import io.quorate.proto.v1.SettingsVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An immutable copy of the cluster-wide settings that is being edited.
 *
 * @param parameters the parameters by lower-case name
 * @param hbaLines the pg_hba.conf rules, in order
 * @param identLines the pg_ident.conf lines
 * @param slots the permanent slots by name, with the value {@code DATABASE:PLUGIN} for a logical slot and an empty
 *     value for a physical one
 */
public record SettingsDraft(
        SortedMap<String, String> parameters,
        List<String> hbaLines,
        List<String> identLines,
        SortedMap<String, String> slots) {
    /** The prefix that marks a pg_ident.conf line in the text format. */
    private static final String IDENT = "ident ";
    /** The prefix that marks a replication slot in the text format. */
    private static final String SLOT = "slot ";

    /** The parameter whose trailing spaces are significant, and therefore are not stripped. */
    private static final String LOG_LINE_PREFIX = "log_line_prefix";

    private static final Pattern ASSIGNMENT = Pattern.compile("([A-Za-z_][A-Za-z0-9_$.]*)\\s*=\\s*(.*)");
    private static final Pattern QUOTED = Pattern.compile("'((?:[^'\\\\]|''|\\\\.)*)'\\s*(?:#.*)?");
    private static final Pattern SLOT_FORM = Pattern.compile("([^:\\s]+)(?::([^:].*:[^:\\s]+))?");

    public SettingsDraft {
        parameters = Collections.unmodifiableSortedMap(new TreeMap<>(parameters));
        hbaLines = List.copyOf(hbaLines);
        identLines = List.copyOf(identLines);
        slots = Collections.unmodifiableSortedMap(new TreeMap<>(slots));
    }

    public static SettingsDraft of(SettingsVersion version) {
        SortedMap<String, String> parameters = new TreeMap<>();
        version.getParametersList().forEach(each -> parameters.put(each.getName(), each.getValue()));
        SortedMap<String, String> slots = new TreeMap<>();
        version.getSlotsList()
                .forEach(slot -> slots.put(
                        slot.getName(), slot.getPlugin().isEmpty() ? "" : slot.getDatabase() + ":" + slot.getPlugin()));
        return new SettingsDraft(parameters, version.getHbaLinesList(), version.getIdentLinesList(), slots);
    }

    /**
     * Returns a copy with the given parameter set.
     *
     * @throws IllegalArgumentException if the assignment is not NAME=VALUE
     */
    public SettingsDraft with(String assignment) {
        int equals = assignment.indexOf('=');
        if (equals <= 0) {
            throw new IllegalArgumentException(
                    "invalid value \"" + SecretMask.firstWord(assignment) + "\": expected NAME=VALUE");
        }
        SortedMap<String, String> changed = new TreeMap<>(parameters);
        String name = assignment.substring(0, equals).strip().toLowerCase(Locale.ROOT);
        String value = assignment.substring(equals + 1);
        changed.put(name, name.equals(LOG_LINE_PREFIX) ? value.stripLeading() : value.strip());
        return new SettingsDraft(changed, hbaLines, identLines, slots);
    }

    /**
     * Returns a copy without the given parameter.
     *
     * @throws IllegalArgumentException if the parameter is not set
     */
    public SettingsDraft without(String name) {
        SortedMap<String, String> changed = new TreeMap<>(parameters);
        if (changed.remove(name.toLowerCase(Locale.ROOT)) == null) {
            throw new IllegalArgumentException("'" + name
                    + "' is not a cluster-wide parameter; the cluster-wide parameters are " + parameters.keySet());
        }
        return new SettingsDraft(changed, hbaLines, identLines, slots);
    }

    /** Returns a copy with the pg_hba.conf rule added at the {@linkplain HbaOrder#position position} where it has an effect. */
    public SettingsDraft withHba(String line) {
        List<String> changed = new ArrayList<>(hbaLines);
        changed.add(HbaOrder.position(hbaLines, line.strip()), line.strip());
        return new SettingsDraft(parameters, changed, identLines, slots);
    }

    /**
     * Returns a copy without the given pg_hba.conf rule.
     *
     * @throws IllegalArgumentException if there is no such rule
     */
    public SettingsDraft withoutHba(String line) {
        return new SettingsDraft(parameters, without(hbaLines, line), identLines, slots);
    }

    public SettingsDraft withIdent(String line) {
        return new SettingsDraft(parameters, hbaLines, with(identLines, line), slots);
    }

    /**
     * Returns a copy without the given pg_ident.conf line.
     *
     * @throws IllegalArgumentException if there is no such line
     */
    public SettingsDraft withoutIdent(String line) {
        return new SettingsDraft(parameters, hbaLines, without(identLines, line), slots);
    }

    /**
     * Returns a copy with the given permanent slot added.
     *
     * @param slot {@code NAME}, or {@code NAME:DATABASE:PLUGIN} for a logical slot
     * @throws IllegalArgumentException if the format is invalid, or a slot with that name exists
     */
    public SettingsDraft withSlot(String slot) {
        SortedMap<String, String> changed = new TreeMap<>(slots);
        put(changed, slot.strip());
        return new SettingsDraft(parameters, hbaLines, identLines, changed);
    }

    /**
     * Returns a copy without the given permanent slot.
     *
     * @throws IllegalArgumentException if there is no slot with that name
     */
    public SettingsDraft withoutSlot(String name) {
        SortedMap<String, String> changed = new TreeMap<>(slots);
        if (changed.remove(name) == null) {
            throw new IllegalArgumentException(
                    "slot '" + name + "' is not in the settings; the configured slots are " + slots.keySet());
        }
        return new SettingsDraft(parameters, hbaLines, identLines, changed);
    }

    private static void put(SortedMap<String, String> slots, String slot) {
        Matcher matcher = SLOT_FORM.matcher(slot);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("invalid value \"" + slot
                    + "\" for a slot: expected NAME, or NAME:DATABASE:PLUGIN for a logical slot");
        }
        if (slots.put(matcher.group(1), matcher.group(2) == null ? "" : matcher.group(2)) != null) {
            throw new IllegalArgumentException("slot '" + matcher.group(1) + "' already exists");
        }
    }

    private static List<String> with(List<String> lines, String line) {
        List<String> changed = new ArrayList<>(lines);
        changed.add(line.strip());
        return changed;
    }

    private static List<String> without(List<String> lines, String line) {
        List<String> changed = new ArrayList<>(lines);
        if (!changed.remove(line.strip())) {
            throw new IllegalArgumentException(
                    "line '" + SecretMask.rule(line) + "' is not in the settings; the configured lines are "
                            + lines.stream().map(SecretMask::rule).toList());
        }
        return changed;
    }

    public List<Parameter> toParameters() {
        return parameters.entrySet().stream()
                .map(each -> Parameter.newBuilder()
                        .setName(each.getKey())
                        .setValue(each.getValue())
                        .build())
                .toList();
    }

    public List<PermanentSlot> toSlots() {
        return slots.entrySet().stream()
                .map(slot -> {
                    int colon = slot.getValue().lastIndexOf(':');
                    return PermanentSlot.newBuilder()
                            .setName(slot.getKey())
                            .setDatabase(slot.getValue().substring(0, Math.max(0, colon)))
                            .setPlugin(slot.getValue().substring(colon + 1))
                            .build();
                })
                .toList();
    }

    /**
     * Returns the settings in the text format that {@link #parse} reads: parameters and pg_hba.conf rules as in
     * PostgreSQL's files, pg_ident.conf lines after the word {@code ident}, and slots after the word {@code slot}.
     */
    public List<String> lines() {
        return format(parameters, hbaLines);
    }

    /** Returns the same lines as {@link #lines()} with their secrets masked. */
    List<String> maskedLines() {
        SortedMap<String, String> masked = new TreeMap<>(parameters);
        masked.replaceAll(SecretMask::value);
        return format(masked, hbaLines.stream().map(SecretMask::rule).toList());
    }

    private List<String> format(SortedMap<String, String> values, List<String> rules) {
        List<String> lines = new ArrayList<>();
        values.forEach((name, value) ->
                lines.add(name + " = '" + value.replace("\\", "\\\\").replace("'", "''") + "'"));
        lines.addAll(rules);
        identLines.forEach(line -> lines.add(IDENT + line));
        slots.forEach((name, logical) -> lines.add(SLOT + name + (logical.isEmpty() ? "" : ":" + logical)));
        return lines;
    }

    /**
     * Parses the text format that {@link #lines} writes, and also accepts comments and unquoted values.
     *
     * @throws IllegalArgumentException for the first invalid line, which the message quotes
     */
    public static SettingsDraft parse(List<String> text) {
        SortedMap<String, String> parameters = new TreeMap<>();
        List<String> hbaLines = new ArrayList<>();
        List<String> identLines = new ArrayList<>();
        SortedMap<String, String> slots = new TreeMap<>();
        for (String each : text) {
            String line = each.strip();
            Matcher assignment = ASSIGNMENT.matcher(line);
            if (HbaRuleTypes.isRule(line)) {
                hbaLines.add(line);
            } else if (line.startsWith(IDENT)) {
                identLines.add(line.substring(IDENT.length()).strip());
            } else if (line.startsWith(SLOT)) {
                put(slots, line.substring(SLOT.length()).strip());
            } else if (assignment.matches()) {
                String name = assignment.group(1).toLowerCase(Locale.ROOT);
                if (parameters.put(name, value(assignment.group(2))) != null) {
                    throw new IllegalArgumentException("'" + name + "' is set twice");
                }
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                throw new IllegalArgumentException(
                        "invalid line \"" + SecretMask.firstWord(line)
                                + "\": expected NAME = VALUE, a pg_hba.conf rule, 'ident' followed by a pg_ident.conf line, or 'slot' followed by a slot name");
            }
        }
        return new SettingsDraft(parameters, hbaLines, identLines, slots);
    }

    private static String value(String text) {
        Matcher quoted = QUOTED.matcher(text);
        return quoted.matches()
                ? quoted.group(1).replace("''", "'").replaceAll("\\\\(.)", "$1")
                : text.replaceFirst("\\s*#.*", "");
    }
}
