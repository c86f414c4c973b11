package io.quorate.agent.config;

import io.quorate.agent.config.LoadedConfig.EffectiveValue;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The values of the agent's settings that are in effect: those in the Raft log, and otherwise those that the agent was
 * started with. The agent stores them in its state directory, so that a configuration file can be compared with them
 * while no agent runs.
 */
public final class ActiveSettings {
    /** The settings of the policy by path. The file determines them only when the cluster is created. */
    static final Map<String, Function<ClusterSettings, Object>> POLICY = Map.of(
            Schema.LEASE_DURATION.path(), ClusterSettings::leaseDuration,
            Schema.LEASE_MARGIN.path(), ClusterSettings::leaseMargin,
            Schema.LEASE_RENEWAL_INTERVAL.path(), ClusterSettings::renewalInterval,
            Schema.DURABILITY.path(), ClusterSettings::durability,
            Schema.ACKNOWLEDGEMENTS.path(), ClusterSettings::acknowledgements,
            Schema.MAX_LAG_ON_FAILOVER.path(), ClusterSettings::maxLagOnFailoverBytes,
            Schema.EAGER_FAILOVER.path(), ClusterSettings::eagerFailover);

    static final Set<String> FIXED_AT_FIRST_START =
            Set.of(Schema.CLUSTER.path(), Schema.NODE.path(), Schema.KIND.path());

    private static final Set<String> FOR_INITDB = Set.of(
            Schema.POSTGRES_WAL_SEGMENT_SIZE.path(), Schema.POSTGRES_LOCALE.path(), Schema.POSTGRES_ENCODING.path());

    private static final String FILE = "active-settings";
    private static final String NOT_SET = "not set";
    private static final Pattern PEER_PATH = Pattern.compile(Schema.PEERS + "\\[[0-9]+]\\.(.+)");

    /** Defines where an active value comes from. The names are stored. */
    private enum Origin {
        CREATION,
        /** An operator has changed the policy, so a file that omits the setting does not ask for the default. */
        CHANGED_POLICY,
        MEMBER_ADDRESS,
        /** Another member has moved, which does not update the file of this node. */
        MOVED_PEER_ADDRESS,
        MEMBER_PROPERTY,
        FILE,
        ENVIRONMENT,
        DEFAULT
    }

    private record Value(Origin origin, String text) {}

    /**
     * A setting whose configured value is not in effect.
     *
     * @param key identifies the setting independently of the order of the peers
     * @param path the setting, as in {@link EffectiveValue#path}
     * @param active the value that is in effect instead
     * @param isFormerMemberPossible true if removing or moving a member leaves such a difference, which needs no action
     */
    public record Difference(String key, String path, String active, String message, boolean isFormerMemberPossible) {}

    /** The values by path. The path of a peer's setting has the peer's name instead of its position. */
    private final Map<String, Value> values;

    private ActiveSettings(Map<String, Value> values) {
        this.values = new TreeMap<>(values);
    }

    /**
     * Returns the values that are in effect in an agent of the given cluster, which must have been created.
     *
     * @param reloaded the configuration of the last reload, or that of the start if there was none
     */
    public static ActiveSettings of(LoadedConfig atStart, LoadedConfig reloaded, ClusterState state) {
        Map<String, Value> values = new TreeMap<>();
        byKey(atStart).forEach((key, value) -> values.put(key, new Value(origin(value), value.value())));
        values.keySet().removeIf(ActiveSettings::isReloadable);
        byKey(reloaded).forEach((key, value) -> {
            if (isReloadable(key)) {
                values.put(key, new Value(origin(value), value.value()));
            }
        });
        Set<String> members = state.members().keySet().stream()
                .map(node -> peerKey(node.name(), PeerSettings.NAME))
                .collect(Collectors.toSet());
        values.keySet().removeIf(key -> isPeerName(key) && !members.contains(key));
        Origin policy = state.policies().number() == 0 ? Origin.CREATION : Origin.CHANGED_POLICY;
        POLICY.forEach((path, getter) ->
                values.put(path, new Value(policy, EffectiveValue.text(getter.apply(state.settings())))));
        state.members()
                .values()
                .forEach(member -> addMember(member, atStart.config().node(), values));
        return new ActiveSettings(values);
    }

    /** Returns true if {@code quorate-agent reload} applies the setting with this key. */
    public static boolean isReloadable(String key) {
        return key.startsWith("hooks.") || key.startsWith("primary_crash.") || key.endsWith(Schema.LOAD_BALANCE.path());
    }

    private static void addMember(Member member, NodeId self, Map<String, Value> values) {
        Origin address =
                member.moves() > 0 && !member.id().equals(self) ? Origin.MOVED_PEER_ADDRESS : Origin.MEMBER_ADDRESS;
        String name = member.id().name();
        Map.of(
                        PeerSettings.NAME,
                        name,
                        PeerSettings.RAFT,
                        member.raftAddress(),
                        PeerSettings.API,
                        member.apiAddress(),
                        PeerSettings.POSTGRES,
                        member.isData() ? member.postgresAddress() : NOT_SET)
                .forEach((setting, text) -> values.put(peerKey(name, setting), new Value(address, text)));
        Map.of(
                        PeerSettings.PRIORITY,
                        String.valueOf(member.priority()),
                        PeerSettings.SYNC,
                        String.valueOf(member.mayAcknowledge()),
                        PeerSettings.SITE,
                        member.placement().site().isEmpty()
                                ? NOT_SET
                                : member.placement().site(),
                        PeerSettings.UPSTREAM,
                        member.placement().upstream().map(NodeId::name).orElse(NOT_SET))
                .forEach(
                        (setting, text) -> values.put(peerKey(name, setting), new Value(Origin.MEMBER_PROPERTY, text)));
    }

    /** Reads the values that the agent has stored. Returns empty if it has stored none, or the file is damaged. */
    public static Optional<ActiveSettings> read(Path stateDirectory) throws IOException {
        return StateFile.ignoreIfDamaged(stateDirectory.resolve(FILE), StandardCharsets.UTF_8, ActiveSettings::parse);
    }

    private static Optional<ActiveSettings> parse(String text) {
        Map<String, Value> values = new TreeMap<>();
        for (String line : text.lines().toList()) {
            String[] fields = line.split(" ", 3);
            if (fields.length < 3) {
                return Optional.empty();
            }
            values.put(fields[1], new Value(Origin.valueOf(fields[0]), fields[2]));
        }
        return values.keySet().containsAll(POLICY.keySet())
                ? Optional.of(new ActiveSettings(values))
                : Optional.empty();
    }

    /** Stores the values, unless the file has them already. */
    public void write(Path stateDirectory) throws IOException {
        String text = values.entrySet().stream()
                .map(each -> each.getValue().origin() + " " + each.getKey() + " "
                        + each.getValue().text() + "\n")
                .collect(Collectors.joining());
        var _ = DurableFiles.ofAgent().writeChanged(stateDirectory.resolve(FILE), text);
    }

    /** Returns the settings whose value in the given configuration is not the one in effect. */
    public List<Difference> differences(LoadedConfig configured) {
        Map<String, EffectiveValue> wanted = byKey(configured);
        values.keySet().stream()
                .filter(key -> !isPeer(key))
                .forEach(key -> wanted.putIfAbsent(key, new EffectiveValue(key, NOT_SET, SettingValues.DEFAULT)));
        List<Difference> differences = new ArrayList<>();
        wanted.forEach((key, value) -> compare(key, value).ifPresent(differences::add));
        return differences;
    }

    private Optional<Difference> compare(String key, EffectiveValue wanted) {
        if (isPeer(key) && !values.containsKey(peerKey(peerOf(key), PeerSettings.NAME))) {
            String message = "peer " + peerOf(key) + " " + location(wanted) + " is not a member of the cluster:"
                    + " add it with 'clusterctl member add', or remove it from the file";
            return Optional.of(new Difference(key, wanted.path(), "not a member", message, true))
                    .filter(_ -> isPeerName(key));
        }
        Value active = values.getOrDefault(key, new Value(Origin.DEFAULT, NOT_SET));
        if (active.text().equals(wanted.value())) {
            return Optional.empty();
        }
        String subject = isPeer(key) ? key.substring(key.lastIndexOf('.') + 1) + " of peer " + peerOf(key) : key;
        return reason(key, active.origin(), origin(wanted) != Origin.DEFAULT)
                .map(reason -> subject + " is " + wanted.value() + " " + location(wanted) + ", but the active value is "
                        + active.text() + ": " + reason)
                .map(message -> new Difference(
                        key, wanted.path(), active.text(), message, active.origin() == Origin.MOVED_PEER_ADDRESS));
    }

    /**
     * Explains why the configured value is not in effect. Returns empty if the configuration makes no claim: a member
     * property that the file omits, a derived default, or a variable that only the service's environment has.
     */
    private static Optional<String> reason(String key, Origin origin, boolean isSpecified) {

        String reason = switch (origin) {
            case CREATION -> "change it with 'clusterctl policy set'";
            case CHANGED_POLICY -> "change it with 'clusterctl policy set', or remove it from the configuration";
            case MEMBER_ADDRESS -> "change it with 'clusterctl member move " + peerOf(key) + "'";
            case MOVED_PEER_ADDRESS -> "the member was moved with 'clusterctl member move'";
            case MEMBER_PROPERTY -> "change it with 'clusterctl member set " + peerOf(key) + "'";
            case ENVIRONMENT -> "an environment variable of the agent overrides the file";
            case FILE, DEFAULT -> effectOfEdit(key);
        };
        return isSpecified || origin == Origin.CREATION || origin == Origin.FILE
                ? Optional.of(reason)
                : Optional.empty();
    }

    private static String effectOfEdit(String key) {
        if (FOR_INITDB.contains(key)) {
            return "the setting has no effect on existing data";
        }
        if (key.startsWith("source.")) {
            return "the file sets the source of a new cluster only; see 'clusterctl standby-cluster demote --help'";
        }
        return FIXED_AT_FIRST_START.contains(key)
                ? "the setting cannot be changed after the node's first start"
                : "the change takes effect at the next " + (isReloadable(key) ? "reload" : "start") + " of the agent";
    }

    private static String location(EffectiveValue value) {
        if (value.value().equals(NOT_SET)) {
            return "in the file";
        }
        return origin(value) == Origin.DEFAULT ? "by default" : "in " + value.source();
    }

    private static Origin origin(EffectiveValue value) {
        if (value.source().equals(SettingValues.DEFAULT)) {
            return Origin.DEFAULT;
        }
        return value.source().startsWith(EnvironmentOverrides.SOURCE) ? Origin.ENVIRONMENT : Origin.FILE;
    }

    /** Returns the values by key. The name is the first value of each peer. */
    private static Map<String, EffectiveValue> byKey(LoadedConfig config) {
        Map<String, EffectiveValue> byKey = new LinkedHashMap<>();
        String peer = "";
        for (EffectiveValue value : config.values()) {
            Matcher path = PEER_PATH.matcher(value.path());
            if (path.matches()) {
                peer = path.group(1).equals(PeerSettings.NAME.path()) ? value.value() : peer;
                byKey.put(Schema.PEERS + "." + peer + "." + path.group(1), value);
            } else {
                byKey.put(value.path(), value);
            }
        }
        return byKey;
    }

    private static String peerKey(String peer, Setting<?> setting) {
        return Schema.PEERS + "." + peer + "." + setting.path();
    }

    private static boolean isPeer(String key) {
        return key.startsWith(Schema.PEERS + ".");
    }

    private static boolean isPeerName(String key) {
        return isPeer(key) && key.equals(peerKey(peerOf(key), PeerSettings.NAME));
    }

    private static String peerOf(String key) {
        return key.replaceFirst("^[^.]*\\.", "").replaceFirst("\\..*", "");
    }
}
