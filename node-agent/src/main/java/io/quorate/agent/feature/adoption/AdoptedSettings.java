package io.quorate.agent.feature.adoption;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.ListenerSettings;
import io.quorate.agent.postgres.config.OwnedSettings;
import io.quorate.agent.postgres.config.PreviousConfigFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.config.UserFiles;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.common.LikelySecrets;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The configuration of an adopted server, converted into cluster-wide settings for the cluster that is created from its
 * data. It is read from files only, and from the same files before and during the adoption.
 *
 * @param settings the cluster-wide settings
 * @param sources the source location of each parameter, by name
 * @param skipped the settings that are not adopted, each with the reason but without its value, which may be secret
 * @param needingAction the entries of {@code skipped} about settings that the other nodes will lack
 * @param obstacles the reasons why the server cannot be adopted as it is
 */
public record AdoptedSettings(
        PostgresSettings settings,
        Map<String, String> sources,
        List<String> skipped,
        List<String> needingAction,
        List<String> obstacles) {
    /**
     * The parameters that name paths private to one server. On another host, the same paths may belong to a different
     * server.
     */
    public static final Set<String> HOST_SPECIFIC_PARAMETERS = Set.of("external_pid_file", "stats_temp_directory");

    private static final String SECRET =
            "the value appears to be a secret, which every user who can read the cluster-wide settings would see, so it applies to this node only."
                    + " Add it to postgresql.user.conf on every other node as well, because the next primary needs it";

    private static final String SLOTS = "max_replication_slots";

    private static final int MOST_REASONS = 3;

    /** The maximum number of standbys in a cluster. */
    private static final int MOST_STANDBYS = SettingsRules.OWN_SLOTS;

    /**
     * Reads the configuration of the server that is being adopted.
     *
     * @param clusterWide the cluster-wide settings that an operator has already made, which take precedence
     * @throws IOException if a file cannot be read; the message names the file
     */
    static AdoptedSettings read(ServerContext context, PostgresSettings clusterWide) throws IOException {
        try {
            return readAll(context, clusterWide);
        } catch (IllegalArgumentException tooLong) {
            throw new IOException(config(context) + ": " + tooLong.getMessage(), tooLong);
        }
    }

    private static AdoptedSettings readAll(ServerContext context, PostgresSettings clusterWide) throws IOException {
        Path copy = context.files().settingsCopy();
        PostgresSettings earlier = merge(clusterWide, SettingsCopy.read(copy).orElse(PostgresSettings.NONE));
        UserFiles.requireLines(config(context));
        Draft draft = new Draft(earlier);
        lines(context).forEach(draft::take);
        draft.parameters.computeIfPresent(
                ListenerSettings.ADDRESSES, (name, list) -> AdoptedListeners.withLoopback(list));
        earlier.parameters()
                .forEach((name, value) -> draft.put(
                        name,
                        value,
                        clusterWide.parameters().containsKey(name) ? "cluster-wide setting" : copy.toString()));
        int slots = slots(context.files()).size() + earlier.slots().size();
        if (slots > 0) {
            draft.ensureSlotCapacity(slots);
        }
        draft.skipDisallowed();
        return draft.with(
                AdoptedHbaRules.read(context, earlier), context.settings().userHba());
    }

    /** Merges two sets of settings. The first takes precedence. */
    private static PostgresSettings merge(PostgresSettings first, PostgresSettings second) {
        Map<String, String> parameters = new TreeMap<>(second.parameters());
        parameters.putAll(first.parameters());
        Map<String, PermanentSlot> slots = new TreeMap<>();
        Stream.of(second, first).forEach(each -> each.slots().forEach(slot -> slots.put(slot.name(), slot)));
        return new PostgresSettings(
                        parameters,
                        joined(first.hbaLines(), second.hbaLines()),
                        joined(first.identLines(), second.identLines()))
                .withSlots(List.copyOf(slots.values()));
    }

    private static List<String> joined(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().toList();
    }

    /**
     * Returns the configuration lines in increasing order of precedence. If this node's own file exists, it overrides
     * the command line, because its author has seen the command line.
     */
    static List<ConfigTree.Line> lines(ServerContext context) throws IOException {
        List<ConfigTree.Line> options = new PreviousConfigFiles(context.files()).options();
        boolean isOwn = Files.exists(context.settings().userConfig());
        List<ConfigTree.Line> lines = new ArrayList<>(isOwn ? options : List.of());
        lines.addAll(ConfigTree.linesOf(config(context)));
        lines.addAll(ConfigTree.linesOf(context.files().data().resolve(ServerFiles.AUTO_CONFIG)));
        lines.addAll(isOwn ? List.of() : options);
        return lines;
    }

    /**
     * Returns the configuration file that the server would start with.
     *
     * @throws IOException if the server's previous file cannot be determined
     */
    static Path config(ServerContext context) throws IOException {
        Path own = context.settings().userConfig();
        if (Files.exists(own)) {
            return own;
        }
        PreviousConfigFiles.Source former = new PreviousConfigFiles(context.files()).config();
        if (!former.uncertainty().isEmpty()) {
            throw new IOException(former.uncertainty() + ". Alternatively, copy the server's configuration to " + own);
        }
        return former.file();
    }

    /** Returns the names of the server's replication slots, other than those of Quorate's nodes and PostgreSQL's own. */
    static List<String> slots(ServerFiles files) throws IOException {
        Path directory = files.data().resolve("pg_replslot");
        if (Files.notExists(directory)) {
            return List.of();
        }
        SlotFiles slots = new SlotFiles(files.data(), DurableFiles.ofAgent());
        boolean hasOwn = slots.hasConflictDetectionSlot();
        return slots.userSlots().stream()
                .filter(name -> !name.contains(".") && !(hasOwn && name.equals(SlotFiles.CONFLICT_DETECTION)))
                .toList();
    }

    /** Collects the parameters. The last value for each name takes effect. */
    private static final class Draft {
        private final PostgresSettings earlier;
        private final Map<String, String> parameters = new TreeMap<>();
        private final Map<String, String> sources = new TreeMap<>();
        private final Map<String, String> skipped = new TreeMap<>();

        Draft(PostgresSettings earlier) {
            this.earlier = earlier;
        }

        void take(ConfigTree.Line line) {
            String name = line.content().name();
            String raw = line.content().value();
            if (line.content().isInclude()) {
                return;
            }
            put(name, RawText.readable(raw), line.file() + ":" + line.number());
            if (HOST_SPECIFIC_PARAMETERS.contains(name)) {
                skip(name, "the value is a path specific to this host, so it applies to this node only");
            } else if (!RawText.isUtf8(raw) || !isValidParameter(name, RawText.readable(raw))) {
                skip(
                        name,
                        "the value is not plain UTF-8 text, as cluster-wide settings must be, so it applies to this node only");
            } else if (!OwnedSettings.includes(name) && LikelySecrets.isParameter(name, RawText.readable(raw))) {
                skip(name, SECRET);
            }
        }

        private static boolean isValidParameter(String name, String value) {
            try {
                return !new PostgresSettings(Map.of(name, value), List.of(), List.of())
                        .parameters()
                        .isEmpty();
            } catch (IllegalArgumentException notAllowed) {
                return false;
            }
        }

        void put(String name, String value, String source) {
            skipped.remove(name);
            parameters.put(name, value);
            sources.put(name, source);
        }

        private void skip(String name, String reason) {
            skipped.put(name, name + " (" + sources.get(name) + "): " + reason);
            parameters.remove(name);
            sources.remove(name);
        }

        void ensureSlotCapacity(int slots) {
            int least = SettingsRules.OWN_SLOTS + slots;
            String configured = Optional.ofNullable(parameters.get(SLOTS))
                    .or(() -> SettingsRules.replacementValue(SLOTS))
                    .orElse("");
            if (configured.matches("[0-9]{1,9}") && Integer.parseInt(configured) < least) {
                put(
                        SLOTS,
                        String.valueOf(least),
                        "raised for " + slots + " existing slots and for the slots of the nodes");
            }
        }

        /**
         * Removes the parameters that are not allowed, one at a time, because a rule may involve several. A value that
         * is only too low is replaced by a sufficient one.
         */
        void skipDisallowed() {
            Optional<SettingsRules.Refusal> refusal = refusal();
            while (refusal.isPresent()) {
                String name = refusal.get().parameter().orElseThrow();
                boolean isFirst = !skipped.containsKey(name);
                // The entry starts with the name already.
                skip(name, refusal.get().text().replaceFirst("^" + Pattern.quote(name + " "), ""));
                SettingsRules.replacementValue(name).filter(_ -> isFirst).ifPresent(enough -> {
                    parameters.put(name, enough);
                    sources.put(name, "replaces a value that is not allowed on any node");
                });
                refusal = refusal();
            }
        }

        private Optional<SettingsRules.Refusal> refusal() {
            return SettingsRules.check(with(List.of(), List.of()), MOST_STANDBYS).stream()
                    .filter(refusal ->
                            refusal.parameter().filter(parameters::containsKey).isPresent())
                    .findFirst();
        }

        private PostgresSettings with(List<String> hba, List<String> ident) {
            return new PostgresSettings(parameters, hba, ident).withSlots(earlier.slots());
        }

        /**
         * Completes the settings with the pg_hba.conf and pg_ident.conf rules.
         *
         * @param own this node's own pg_hba.conf file; if it exists, rules that cannot be adopted do not prevent the
         *     adoption
         */
        AdoptedSettings with(AdoptedHbaRules lines, Path own) {
            List<String> notAdopted = new ArrayList<>(skipped.values());
            notAdopted.addAll(lines.skipped());
            List<String> needingAction = new ArrayList<>(skipped.entrySet().stream()
                    .filter(entry -> needsAction(entry.getKey()))
                    .map(Map.Entry::getValue)
                    .toList());
            needingAction.addAll(lines.skipped());
            List<String> obstacles = new ArrayList<>(lines.obstacles());
            PostgresSettings settings = with(List.of(), lines.ident());
            try {
                settings = with(lines.hba(), lines.ident());
            } catch (IllegalArgumentException tooLong) {
                obstacles.add(lines.file() + ": " + tooLong.getMessage());
            }
            if (obstacles.isEmpty()) {
                return new AdoptedSettings(settings, sources, notAdopted, needingAction, List.of());
            }
            String reasons = shortened(obstacles);
            if (Files.exists(own)) {
                String perNode =
                        own + " applies to this node only, and every other node needs the same file: " + reasons;
                notAdopted.add(perNode);
                needingAction.add(perNode);
                return new AdoptedSettings(
                        with(joined(earlier.hbaLines(), List.of(HbaText.PER_NODE_RULES_MARKER)), lines.ident()),
                        sources,
                        notAdopted,
                        needingAction,
                        List.of());
            }
            return new AdoptedSettings(
                    settings,
                    sources,
                    notAdopted,
                    needingAction,
                    List.of(reasons + ". Correct this, or copy the pg_hba.conf rules to " + own + " on each node"));
        }

        /** Returns false for a parameter that every node gets from Quorate, or that no other node should have. */
        private boolean needsAction(String name) {
            return !OwnedSettings.includes(name)
                    && !HOST_SPECIFIC_PARAMETERS.contains(name)
                    && !parameters.containsKey(name);
        }

        private static String shortened(List<String> reasons) {
            int more = reasons.size() - MOST_REASONS;
            return reasons.stream().limit(MOST_REASONS).collect(Collectors.joining("; "))
                    + (more > 0 ? "; and " + more + " more" : "");
        }
    }
}
