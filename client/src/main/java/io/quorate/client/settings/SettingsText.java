package io.quorate.client.settings;

import io.quorate.client.NodeAnswer;
import io.quorate.client.Outcome;
import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.Style;
import io.quorate.client.output.TextTable;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.PendingRestart;
import io.quorate.proto.v1.SettingsVersion;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;

/**
 * Formats the output of {@code clusterctl settings}: the cluster-wide settings and their state on each node.
 *
 * @param clock formats a time given in milliseconds since the Unix epoch
 */
public record SettingsText(Style style, LongFunction<String> clock) {
    private static final String NOTHING =
            "there are no cluster-wide settings: each node uses its own configuration files\n";

    /**
     * Returns the settings of a version, followed by their state on each node.
     *
     * @param nodes the agents' reports, by node name
     */
    public String show(SettingsVersion version, Map<String, NodeAnswer> nodes) {
        StringBuilder text = new StringBuilder();
        SettingsDraft draft = SettingsDraft.of(version);
        if (version.getNumber() > 0) {
            text.append(headline(version)).append('\n');
        }
        text.append(draft.lines().isEmpty() ? NOTHING : "");
        draft.lines().forEach(line -> text.append(line).append('\n'));
        return text.append('\n').append(table(nodes)).toString();
    }

    private String headline(SettingsVersion version) {
        return style.bold("version " + version.getNumber()) + ", changed " + clock.apply(version.getChangedAtMs())
                + " by " + version.getRequestedBy();
    }

    private static String table(Map<String, NodeAnswer> nodes) {
        TextTable table = new TextTable(List.of("NODE", "VERSION", "AFTER A RESTART"), Set.of("VERSION"));
        nodes.forEach((name, answer) -> {
            if (!isWitness(answer)) {
                Optional<CheckNodeReply> reply = answered(answer);
                table.add(List.of(
                        new TextTable.Cell(name),
                        new TextTable.Cell(
                                reply.map(each -> Long.toString(each.getServer().getSettingsVersion()))
                                        .orElse("-")),
                        new TextTable.Cell(reply.map(SettingsText::pending).orElse("unknown"))));
            }
        });
        return table.render();
    }

    private static String pending(CheckNodeReply reply) {
        List<PendingRestart> pending = reply.getServer().getPendingRestartsList();
        return pending.isEmpty() ? "-" : PendingText.of(pending);
    }

    private static boolean isWitness(NodeAnswer answer) {
        return answer.outcome() instanceof Outcome.Done<CheckNodeReply> done
                && done.value().getWitness();
    }

    /** Returns the agent's report if its PostgreSQL server responded. */
    private static Optional<CheckNodeReply> answered(NodeAnswer answer) {
        return answer.outcome() instanceof Outcome.Done<CheckNodeReply> done
                        && done.value().hasServer()
                ? Optional.of(done.value())
                : Optional.empty();
    }

    /** Returns the names of the nodes whose server responds and has an older settings version. */
    public static List<String> behind(long version, Map<String, NodeAnswer> nodes) {
        return nodes.entrySet().stream()
                .filter(node -> answered(node.getValue())
                        .filter(reply -> reply.getServer().getSettingsVersion() < version)
                        .isPresent())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the removed and added lines in the style of {@code diff}. */
    public String difference(SettingsDifference difference) {
        StringBuilder text = new StringBuilder();
        difference.removed().forEach(line -> text.append(style.red("- " + line)).append('\n'));
        difference.added().forEach(line -> text.append(style.bold("+ " + line)).append('\n'));
        return difference.isEmpty() ? "no difference\n" : text.toString();
    }

    /** Returns the result of a settings change. */
    public String changed(
            SettingsVersion version, boolean isDryRun, SettingsDifference difference, Map<String, NodeAnswer> nodes) {
        return isDryRun
                ? difference(difference) + "every responding server would accept these settings; nothing was changed\n"
                : difference(difference) + "version " + version.getNumber() + " is now in effect\n\n" + table(nodes);
    }

    /**
     * Returns the settings history as a table.
     *
     * @param versions the retained versions, oldest first
     */
    public String history(List<SettingsVersion> versions) {
        if (versions.isEmpty()) {
            return NOTHING;
        }
        TextTable table = new TextTable(List.of("VERSION", "TIME", "BY", "CHANGED"), Set.of("VERSION"));
        SettingsVersion before = SettingsVersion.getDefaultInstance();
        for (SettingsVersion version : versions) {
            table.add(List.of(
                    new TextTable.Cell(Long.toString(version.getNumber())),
                    new TextTable.Cell(clock.apply(version.getChangedAtMs())),
                    new TextTable.Cell(version.getRequestedBy()),
                    new TextTable.Cell(String.join(", ", topics(before, version)))));
            before = version;
        }
        return table.render();
    }

    /**
     * Returns the names of the settings that a version changed. They are unknown for the oldest retained version, whose
     * predecessor is gone.
     */
    private static List<String> topics(SettingsVersion before, SettingsVersion version) {
        boolean isKnown = version.getNumber() == before.getNumber() + 1;
        return isKnown
                ? List.copyOf(SettingsDifference.between(SettingsDraft.of(before), SettingsDraft.of(version))
                        .topics())
                : List.of("-");
    }

    public String historyJson(List<SettingsVersion> versions) {
        return JsonText.of(json -> json.array(array -> {
            for (SettingsVersion version : versions) {
                array.object(fields -> write(fields, version));
            }
        }));
    }

    public String showJson(SettingsVersion version, Map<String, NodeAnswer> nodes) {
        return JsonText.of(json -> json.object(fields -> {
            write(fields, version);
            writeNodes(fields, nodes);
        }));
    }

    public static String differenceJson(long from, long to, SettingsDifference difference) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("from", from);
            fields.field("to", to);
            writeDifference(fields, difference);
        }));
    }

    public static String changedJson(
            SettingsVersion version, boolean isDryRun, SettingsDifference difference, Map<String, NodeAnswer> nodes) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("version", version.getNumber());
            fields.field("changed", !isDryRun && !difference.isEmpty());
            writeDifference(fields, difference);
            writeNodes(fields, nodes);
        }));
    }

    private static void writeDifference(JsonText json, SettingsDifference difference) throws IOException {
        json.texts("removed", difference.removed());
        json.texts("added", difference.added());
    }

    private void write(JsonText json, SettingsVersion version) throws IOException {
        boolean isSet = version.getNumber() > 0;
        json.field("version", version.getNumber());
        json.field("time", isSet ? clock.apply(version.getChangedAtMs()) : null);
        json.field("requested_by", DisplayNames.orNull(version.getRequestedBy()));
        json.object("parameters", parameters -> {
            for (var parameter : version.getParametersList()) {
                parameters.field(parameter.getName(), parameter.getValue());
            }
        });
        json.texts("hba_lines", version.getHbaLinesList());
        json.texts("ident_lines", version.getIdentLinesList());
        json.array("slots", slots -> {
            for (var slot : version.getSlotsList()) {
                slots.object(fields -> {
                    fields.field("name", slot.getName());
                    fields.field("database", DisplayNames.orNull(slot.getDatabase()));
                    fields.field("plugin", DisplayNames.orNull(slot.getPlugin()));
                });
            }
        });
    }

    private static void writeNodes(JsonText json, Map<String, NodeAnswer> nodes) throws IOException {
        List<Map.Entry<String, NodeAnswer>> servers = new ArrayList<>(nodes.entrySet());
        servers.removeIf(node -> isWitness(node.getValue()));
        json.array("nodes", array -> {
            for (Map.Entry<String, NodeAnswer> node : servers) {
                array.object(fields -> writeNode(fields, node.getKey(), answered(node.getValue())));
            }
        });
    }

    private static void writeNode(JsonText json, String name, Optional<CheckNodeReply> reply) throws IOException {
        json.field("node", name);
        json.number("version", reply.map(each -> each.getServer().getSettingsVersion()));
        PendingText.write(
                json,
                reply.map(each -> each.getServer().getPendingRestartsList()).orElse(List.of()));
    }
}
