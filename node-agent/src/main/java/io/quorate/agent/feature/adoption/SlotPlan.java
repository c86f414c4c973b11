package io.quorate.agent.feature.adoption;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.StartOptions;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Decides for each replication slot of an adopted server whether it becomes permanent or is dropped. The slot of a
 * former standby would retain WAL on every node, but a dropped slot cannot be restored, so a slot of unknown purpose is
 * kept. The decision depends on files only, and is therefore the same before and after the server is stopped.
 */
final class SlotPlan {
    private static final Pattern OF_ARCHIVER =
            Pattern.compile("barman|receive|archiv|backup|backrest|(^|_)(wal_?g|pitr)[0-9]*(_|$)");
    private static final Pattern OF_HA_TOOL = Pattern.compile("(repmgr_slot|pgautofailover_standby)_[0-9]+");
    private static final Pattern OF_STANDBY = Pattern.compile("(^|_)(standby|replica)[0-9]*(_|$)");

    /** Matches the words that are commonly added to the name of a standby to form the name of its slot. */
    private static final Pattern AFFIXES =
            Pattern.compile("^((slot|repl|replication|physical)_)+|(_(slot|repl|replication|physical))+$");

    private final SlotChoices choices;
    private final List<String> permanent;
    private final Optional<JsonNode> patroni;

    /** The outcome for a slot. */
    enum Fate {
        KEPT,
        /** The slot is kept because nothing indicates what it is for. */
        KEPT_AS_UNKNOWN,
        /** The slot is dropped because a general word in its name suggests a standby. */
        DROPPED_BY_NAME,
        DROPPED
    }

    /**
     * The decision about one slot.
     *
     * @param reason a clause that explains the decision
     */
    record Entry(String slot, Fate fate, String reason) {
        boolean isDropped() {
            return fate == Fate.DROPPED || fate == Fate.DROPPED_BY_NAME;
        }
    }

    private SlotPlan(SlotChoices choices, List<String> permanent, Optional<JsonNode> patroni) {
        this.choices = choices;
        this.permanent = permanent;
        this.patroni = patroni;
    }

    /**
     * Returns the decisions, ordered by slot name.
     *
     * @param permanent the slots that are cluster-wide settings already
     */
    static List<Entry> of(ServerFiles server, SlotChoices choices, List<PermanentSlot> permanent) throws IOException {
        Path data = server.data();
        SlotPlan plan = new SlotPlan(
                choices, permanent.stream().map(PermanentSlot::name).toList(), patroniConfiguration(data));
        SlotFiles files = new SlotFiles(data, DurableFiles.ofAgent());
        List<Entry> entries = new ArrayList<>();
        for (String slot : AdoptedSettings.slots(server)) {
            entries.add(plan.decide(slot, files.isPhysical(slot)));
        }
        return entries;
    }

    private Entry decide(String slot, boolean isPhysical) {
        if (permanent.contains(slot)) {
            return new Entry(slot, Fate.KEPT, "it is in the cluster-wide settings");
        }
        if (choices.keep().contains(slot)) {
            return new Entry(slot, Fate.KEPT, "it is listed in postgres.keep_slots");
        }
        if (choices.drop().contains(slot)) {
            return new Entry(slot, Fate.DROPPED, "it is listed in postgres.drop_slots");
        }
        return isPhysical ? decidePhysical(slot) : new Entry(slot, Fate.KEPT, "it is a logical slot");
    }

    private Entry decidePhysical(String slot) {
        String bare = AFFIXES.matcher(slot).replaceAll("");
        for (Map.Entry<String, String> node : new TreeMap<>(choices.otherNodes()).entrySet()) {
            String host = node.getValue();
            if (Stream.of(node.getKey(), host, host.replaceFirst("^([^.]*[^.0-9][^.]*)\\..*", "$1"))
                    .map(SlotPlan::slotName)
                    .anyMatch(name -> name.equals(slot) || name.equals(bare))) {
                return new Entry(
                        slot, Fate.DROPPED, "it is named after the standby that " + node.getKey() + " replaces");
            }
        }
        if (OF_HA_TOOL.matcher(slot).matches()) {
            return new Entry(slot, Fate.DROPPED, "it belongs to a standby of the former HA tool");
        }
        if (OF_ARCHIVER.matcher(slot).find()) {
            return new Entry(slot, Fate.KEPT, "its name suggests a WAL archiver");
        }
        if (patroni.isPresent()) {
            return isPreservedByPatroni(slot, patroni.get())
                    ? new Entry(slot, Fate.KEPT, "Patroni's configuration preserves it")
                    : new Entry(slot, Fate.DROPPED, "it belongs to a member of the Patroni cluster");
        }
        return OF_STANDBY.matcher(slot).find()
                ? new Entry(slot, Fate.DROPPED_BY_NAME, "its name suggests a former standby")
                : new Entry(slot, Fate.KEPT_AS_UNKNOWN, "its consumer is unknown");
    }

    /** Converts the name of a standby as Patroni does. */
    private static String slotName(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[-.]", "_");
    }

    /** Patroni drops every slot that is not a member's, not listed in "slots" and not matched by "ignore_slots". */
    private static boolean isPreservedByPatroni(String slot, JsonNode configuration) {
        for (JsonNode matcher : configuration.path("ignore_slots")) {
            if (matcher.path("name").asText(slot).equals(slot)
                    && matcher.path("type").asText("physical").equals("physical")
                    && !matcher.has("database")
                    && !matcher.has("plugin")) {
                return true;
            }
        }
        return Stream.of("slots", "permanent_slots", "permanent_replication_slots")
                .anyMatch(key -> configuration.path(key).has(slot));
    }

    /**
     * Returns Patroni's dynamic configuration if Patroni managed the slots of this server. The file stays when Patroni
     * is removed, so the last start must also have had the option cluster_name, which Patroni always passes.
     */
    private static Optional<JsonNode> patroniConfiguration(Path data) throws IOException {
        Path file = data.resolve("patroni.dynamic.json");
        if (Files.notExists(file)
                || !StartOptions.read(data.resolve("postmaster.opts")).containsKey("cluster_name")) {
            return Optional.empty();
        }
        try {
            return Optional.of(new ObjectMapper().readTree(SmallFiles.readAllBytes(file)))
                    .filter(JsonNode::isObject)
                    .filter(root -> root.path("postgresql").path("use_slots").asBoolean(true));
        } catch (JsonProcessingException damaged) {
            // The slots are then reported as unknown, and are kept.
            return Optional.empty();
        }
    }
}
