package io.quorate.client.settings;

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
 * PostgreSQL's settings on all nodes while somebody changes them.
 *
 * @param parameters by name in lower case
 * @param hbaLines of pg_hba.conf, in their order
 * @param identLines of pg_ident.conf
 * @param slots by name: for a logical one {@code DATABASE:PLUGIN}, for a physical one nothing
 */
public record SettingsDraft(
        SortedMap<String, String> parameters,
        List<String> hbaLines,
        List<String> identLines,
        SortedMap<String, String> slots) {
    /** What a line of pg_ident.conf begins with among the others. */
    private static final String IDENT = "ident ";
    /** What a line that describes a slot begins with. */
    private static final String SLOT = "slot ";

    /** What PostgreSQL writes before each line of its log: the blank at its end is meant. */
    private static final String PREFIX = "log_line_prefix";

    private static final Pattern ASSIGNMENT = Pattern.compile("([A-Za-z_][A-Za-z0-9_$.]*)\\s*=\\s*(.*)");
    private static final Pattern QUOTED = Pattern.compile("'((?:[^'\\\\]|''|\\\\.)*)'\\s*(?:#.*)?");
    private static final Pattern SLOT_FORM = Pattern.compile("([^:\\s]+)(?::([^:].*:[^:\\s]+))?");
    private static final Pattern HBA = Pattern.compile("(?:host|hostssl|hostnossl|hostgssenc|hostnogssenc|local)\\s.*");

    /** Or all of one family of addresses. */
    private static final Pattern REFUSAL_OF_ALL = Pattern.compile(
            "host\\s+(?:all|replication)\\s+all\\s+(?:all|0\\.0\\.0\\.0(?:/0|\\s+0\\.0\\.0\\.0)|::0?/0)\\s+reject");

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

    /** @throws IllegalArgumentException if it is not NAME=VALUE */
    public SettingsDraft with(String assignment) {
        int equals = assignment.indexOf('=');
        if (equals <= 0) {
            throw new IllegalArgumentException("'" + assignment + "', expected NAME=VALUE");
        }
        SortedMap<String, String> changed = new TreeMap<>(parameters);
        String name = assignment.substring(0, equals).strip().toLowerCase(Locale.ROOT);
        String value = assignment.substring(equals + 1);
        changed.put(name, name.equals(PREFIX) ? value.stripLeading() : value.strip());
        return new SettingsDraft(changed, hbaLines, identLines, slots);
    }

    /** @throws IllegalArgumentException if it is not set */
    public SettingsDraft without(String name) {
        SortedMap<String, String> changed = new TreeMap<>(parameters);
        if (changed.remove(name.toLowerCase(Locale.ROOT)) == null) {
            throw new IllegalArgumentException(
                    "'" + name + "' is not set for all nodes; set are " + parameters.keySet());
        }
        return new SettingsDraft(changed, hbaLines, identLines, slots);
    }

    /** Before the lines at the end that refuse everybody: behind them it would never count. */
    public SettingsDraft withHba(String line) {
        int end = hbaLines.size();
        boolean isLast = REFUSAL_OF_ALL.matcher(line.strip()).matches();
        while (!isLast
                && end > 0
                && REFUSAL_OF_ALL.matcher(hbaLines.get(end - 1)).matches()) {
            end--;
        }
        List<String> changed = new ArrayList<>(hbaLines);
        changed.add(end, line.strip());
        return new SettingsDraft(parameters, changed, identLines, slots);
    }

    /** @throws IllegalArgumentException if there is none like it */
    public SettingsDraft withoutHba(String line) {
        return new SettingsDraft(parameters, without(hbaLines, line), identLines, slots);
    }

    public SettingsDraft withIdent(String line) {
        return new SettingsDraft(parameters, hbaLines, with(identLines, line), slots);
    }

    /** @throws IllegalArgumentException if there is none like it */
    public SettingsDraft withoutIdent(String line) {
        return new SettingsDraft(parameters, hbaLines, without(identLines, line), slots);
    }

    /**
     * @param slot {@code NAME}, or {@code NAME:DATABASE:PLUGIN} for a logical one
     * @throws IllegalArgumentException if it is neither, or there is one of that name
     */
    public SettingsDraft withSlot(String slot) {
        SortedMap<String, String> changed = new TreeMap<>(slots);
        put(changed, slot.strip());
        return new SettingsDraft(parameters, hbaLines, identLines, changed);
    }

    /** @throws IllegalArgumentException if there is none of that name */
    public SettingsDraft withoutSlot(String name) {
        SortedMap<String, String> changed = new TreeMap<>(slots);
        if (changed.remove(name) == null) {
            throw new IllegalArgumentException("there is no slot '" + name + "'; there are " + slots.keySet());
        }
        return new SettingsDraft(parameters, hbaLines, identLines, changed);
    }

    private static void put(SortedMap<String, String> slots, String slot) {
        Matcher matcher = SLOT_FORM.matcher(slot);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    "'" + slot + "', expected NAME, or NAME:DATABASE:PLUGIN for a logical slot");
        }
        if (slots.put(matcher.group(1), matcher.group(2) == null ? "" : matcher.group(2)) != null) {
            throw new IllegalArgumentException("there is a slot '" + matcher.group(1) + "' already");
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
            throw new IllegalArgumentException("there is no line '" + line + "'; there are " + lines);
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

    /** As they would stand in PostgreSQL's files, those of pg_ident.conf after the word ident, and the slots: {@link #parse} reads them. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        parameters.forEach((name, value) ->
                lines.add(name + " = '" + value.replace("\\", "\\\\").replace("'", "''") + "'"));
        lines.addAll(hbaLines);
        identLines.forEach(line -> lines.add(IDENT + line));
        slots.forEach((name, logical) -> lines.add(SLOT + name + (logical.isEmpty() ? "" : ":" + logical)));
        return lines;
    }

    /**
     * Reads what {@link #lines} writes, as people write it, too.
     *
     * @throws IllegalArgumentException naming the first line that is nothing
     */
    public static SettingsDraft parse(List<String> text) {
        SortedMap<String, String> parameters = new TreeMap<>();
        List<String> hbaLines = new ArrayList<>();
        List<String> identLines = new ArrayList<>();
        SortedMap<String, String> slots = new TreeMap<>();
        for (String each : text) {
            String line = each.strip();
            Matcher assignment = ASSIGNMENT.matcher(line);
            if (HBA.matcher(line).matches()) {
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
                        "'" + line
                                + "', expected NAME = VALUE, a line of pg_hba.conf, ident and a line of pg_ident.conf, or slot and its name");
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
