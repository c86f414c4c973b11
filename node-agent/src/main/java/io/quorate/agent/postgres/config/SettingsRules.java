package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.HbaRuleTypes;
import io.quorate.common.SecretMask;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Defines the cluster-wide settings that Quorate rejects even if PostgreSQL would accept them. This class has no side
 * effects.
 */
public final class SettingsRules {

    /**
     * The values of synchronous_commit, including PostgreSQL's synonyms, with which a commit waits until the standbys
     * have flushed it.
     */
    private static final Set<String> SYNCHRONOUS_COMMIT_LEVELS = Set.of("on", "true", "yes", "1", "remote_apply");

    /** The number of WAL senders needed for a clone, in addition to those of the standbys. */
    private static final int SPARE_SENDERS = 2;

    /**
     * The number of reserved connections that the agent needs, which is PostgreSQL's default. Clients that wait for a
     * lost standby may use all other connections, and only the agent can end their wait.
     */
    private static final int AGENT_SESSIONS = 3;

    private static final String DELAY = "recovery_min_apply_delay";
    private static final String SENDERS = "max_wal_senders";
    private static final String SLOTS = "max_replication_slots";
    /** The number of replication slots that the nodes reserve for each other, unless they are more than seven. */
    public static final int OWN_SLOTS = 6;

    public static final String LOGICAL = "logical";
    public static final String FEEDBACK = "hot_standby_feedback";

    /**
     * The parameters that users may change but not set too low, with the value that is used instead. All other rejected
     * parameters are managed by Quorate.
     */
    static final Map<String, String> FLOORS = Map.of(
            "max_connections",
            "100",
            SLOTS,
            ManagedConfig.DEFAULT_SLOTS,
            "max_wal_senders",
            ManagedConfig.DEFAULT_SENDERS,
            "superuser_reserved_connections",
            "3",
            "synchronous_commit",
            "on",
            "wal_level",
            "replica");

    private SettingsRules() {}

    /**
     * Returns a message for each setting that is not allowed, or an empty list if all are allowed.
     *
     * @param standbys the number of other nodes that stream from a primary
     */
    public static List<String> refusals(PostgresSettings settings, int standbys) {
        return check(settings, standbys).stream().map(Refusal::text).toList();
    }

    /**
     * Explains why settings cannot be used.
     *
     * @param parameter the parameter that has to change; empty if the refusal is about a rule or a slot
     */
    public record Refusal(Optional<String> parameter, String text) {
        static Refusal of(String parameter, String text) {
            return new Refusal(Optional.of(parameter), text);
        }
    }

    /** Returns the same refusals as {@link #refusals}, each with the parameter that causes it. */
    public static List<Refusal> check(PostgresSettings settings, int standbys) {
        List<Refusal> refusals = new ArrayList<>();
        Map<String, String> ordinary = new TreeMap<>(settings.parameters());
        ordinary.keySet().removeIf(ListenerSettings::isParameter);
        checkParameters(ordinary, standbys, refusals);
        settings.parameters()
                .forEach((name, value) ->
                        ListenerSettings.refusal(name, value).ifPresent(text -> refusals.add(Refusal.of(name, text))));
        if (settings.parameters().containsKey(DELAY)) {
            refusals.add(Refusal.of(
                    DELAY, DELAY + " cannot be set cluster-wide: a delayed standby cannot take over as primary"));
        }
        settings.hbaLines().forEach(line -> checkLine(line, refusals));
        checkSlots(settings, standbys, refusals);
        settings.identLines().forEach(line -> checkIdentLine(line, refusals));
        return refusals;
    }

    /**
     * Returns the value that replaces a disallowed one. Returns empty for parameters that Quorate manages, and for
     * those without a minimum.
     */
    public static Optional<String> replacementValue(String name) {
        return Optional.ofNullable(FLOORS.get(name));
    }

    /** Returns the reason why this value is not allowed on any node, however it was set, or empty if it is allowed. */
    public static Optional<String> refusal(String name, String value) {
        List<Refusal> refusals = new ArrayList<>();
        Map<String, String> parameter = Map.of(name.toLowerCase(Locale.ROOT), value);
        checkParameters(parameter, 1, refusals);
        requireAtLeast(parameter, SLOTS, 1, "the standbys", refusals);
        return refusals.stream().map(Refusal::text).findFirst();
    }

    private static void checkParameters(Map<String, String> parameters, int standbys, List<Refusal> refusals) {
        parameters.forEach((name, value) -> {
            OwnedSettings.reason(name)
                    .ifPresent(reason -> refusals.add(Refusal.of(name, name + " cannot be set: " + reason)));
            if (name.startsWith("include")) {
                refusals.add(Refusal.of(name, name + " cannot be set: it is an include directive, not a parameter"));
            }
        });
        if (parameters.getOrDefault("wal_level", "").toLowerCase(Locale.ROOT).startsWith("min")) {
            refusals.add(Refusal.of("wal_level", "wal_level cannot be minimal: standbys could not replicate"));
        }
        if (!SYNCHRONOUS_COMMIT_LEVELS.contains(
                parameters.getOrDefault("synchronous_commit", "on").toLowerCase(Locale.ROOT))) {
            refusals.add(Refusal.of(
                    "synchronous_commit",
                    "synchronous_commit cannot be lower than \"on\" for the whole server: a failover would lose acknowledged writes;"
                            + " set it only for a role or session that can tolerate the loss"));
        }
        requireAtLeast(
                Map.of(SENDERS, parameters.getOrDefault(SENDERS, ManagedConfig.DEFAULT_SENDERS)),
                SENDERS,
                standbys + SPARE_SENDERS,
                "the standbys",
                refusals);
        requireAtLeast(parameters, "superuser_reserved_connections", AGENT_SESSIONS, "the agents", refusals);
        requireAtLeast(
                parameters,
                "max_connections",
                number(parameters, "superuser_reserved_connections", AGENT_SESSIONS) + 1,
                "the agents and one client",
                refusals);
    }

    private static int number(Map<String, String> parameters, String name, int defaultValue) {
        String value = parameters.getOrDefault(name, "");
        return value.matches("[0-9]{1,8}") ? Integer.parseInt(value) : defaultValue;
    }

    /** Adds a refusal if the value is below the minimum. A non-numeric value is left for PostgreSQL to validate. */
    private static void requireAtLeast(
            Map<String, String> parameters, String name, int minimum, String who, List<Refusal> refusals) {
        String value = parameters.getOrDefault(name, "");
        if (value.matches("[0-9]{1,9}") && Integer.parseInt(value) < minimum) {
            refusals.add(Refusal.of(name, name + " cannot be " + value + ": " + who + " need at least " + minimum));
        }
    }

    private static void checkLine(String line, List<Refusal> refusals) {
        if (!HbaRuleTypes.isRule(line)) {
            refusals.add(new Refusal(
                    Optional.empty(),
                    "invalid pg_hba.conf rule '" + SecretMask.rule(line)
                            + "': expected a line that begins with local, host, hostssl or hostnossl"));
        } else if (line.endsWith("\\")) {
            refusals.add(new Refusal(
                    Optional.empty(),
                    "invalid pg_hba.conf rule '" + SecretMask.rule(line) + "': line continuation is not supported"));
        } else if (line.contains(UpstreamConfig.REPLICATION_ROLE)) {
            refusals.add(new Refusal(
                    Optional.empty(),
                    "invalid pg_hba.conf rule '" + SecretMask.rule(line) + "': role " + UpstreamConfig.REPLICATION_ROLE
                            + " is reserved for replication between nodes"));
        } else if (line.contains(ServerSessions.AGENT_ROLE)) {
            refusals.add(new Refusal(
                    Optional.empty(),
                    "invalid pg_hba.conf rule '" + SecretMask.rule(line) + "': role " + ServerSessions.AGENT_ROLE
                            + " is reserved for the agents"));
        } else if (tokens(line).containsAll(Set.of("trust", "replication"))) {
            refusals.add(new Refusal(
                    Optional.empty(),
                    "invalid pg_hba.conf rule '" + SecretMask.rule(line)
                            + "': replication without a password would allow any client to impersonate a standby"));
        }
    }

    private static void checkSlots(PostgresSettings settings, int standbys, List<Refusal> refusals) {
        settings.slots().stream()
                .map(PermanentSlot::name)
                .filter(UpstreamConfig::isOurSlot)
                .forEach(
                        name -> refusals.add(
                                new Refusal(
                                        Optional.empty(),
                                        "slot " + name
                                                + " cannot be set: names with this prefix are reserved for replication between nodes")));
        Map<String, String> parameters = settings.parameters();
        requireAtLeast(
                Map.of(SLOTS, parameters.getOrDefault(SLOTS, ManagedConfig.DEFAULT_SLOTS)),
                SLOTS,
                settings.slots().isEmpty()
                        ? standbys
                        : Math.max(OWN_SLOTS, standbys) + settings.slots().size(),
                "the nodes and the cluster-wide slots",
                refusals);
        if (settings.hasLogicalSlots()
                && !parameters.getOrDefault("wal_level", LOGICAL).equalsIgnoreCase(LOGICAL)) {
            refusals.add(
                    Refusal.of("wal_level", "wal_level must be logical, because there are logical replication slots"));
        }
        if (settings.hasLogicalSlots() && parameters.containsKey(FEEDBACK)) {
            refusals.add(
                    Refusal.of(
                            FEEDBACK,
                            FEEDBACK
                                    + " cannot be set while there are logical replication slots: they require it, so it is always on"));
        }
    }

    private static void checkIdentLine(String line, List<Refusal> refusals) {
        Optional<IdentLine> parsed = IdentLine.parse(line);
        if (parsed.isEmpty()) {
            refusals.add(
                    new Refusal(
                            Optional.empty(),
                            "invalid pg_ident.conf mapping '" + line
                                    + "': expected MAP SYSTEM-USER DATABASE-USER, each in quotes if it contains a comma or a space"));
        } else if (parsed.get().map().equals(IdentLine.OWN_MAP)) {
            refusals.add(new Refusal(
                    Optional.empty(),
                    "invalid pg_ident.conf mapping '" + line + "': map " + IdentLine.OWN_MAP
                            + " is reserved for the agents"));
        }
    }

    /**
     * Splits a line into tokens as PostgreSQL does: lists may have spaces after commas, any token may be quoted, and a
     * comment may follow directly.
     */
    private static Set<String> tokens(String line) {
        return Set.copyOf(List.of(line.replaceAll("#.*", "").split("[\\s,\"]+")));
    }
}
