package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What nobody may set for all nodes, whatever PostgreSQL says of it. Pure. */
public final class SettingsRules {
    private static final Set<String> HBA_TYPES = Set.of("host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc");

    /** Of synchronous_commit, with PostgreSQL's other words for them: a commit waits until the standbys have flushed it. */
    private static final Set<String> WAITING = Set.of("on", "true", "yes", "1", "remote_apply");

    /** Besides the others' receivers, for a clone. */
    private static final int SPARE_SENDERS = 2;

    /** Clients that wait for a lost standby may take all the others, and only the agent can end their wait. PostgreSQL's default. */
    private static final int AGENT_SESSIONS = 3;

    private static final String DELAY = "recovery_min_apply_delay";
    private static final String SLOTS = "max_replication_slots";
    /** What the nodes take for each other: seven can vote. */
    public static final int OWN_SLOTS = 6;

    public static final String LOGICAL = "logical";
    public static final String FEEDBACK = "hot_standby_feedback";

    /** What users may change and not make too little of, with what holds instead. All others that are refused are Quorate's. */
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
     * Sentences with the reason; none when nothing speaks against them.
     *
     * @param standbys how many other nodes stream from a primary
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
        checkParameters(settings.parameters(), standbys, refusals);
        if (settings.parameters().containsKey(DELAY)) {
            refusals.add(Refusal.of(DELAY, DELAY + " cannot be set: a standby that waits could not take over"));
        }
        settings.hbaLines().forEach(line -> checkLine(line, refusals));
        checkSlots(settings, standbys, refusals);
        settings.identLines().forEach(line -> checkIdentLine(line, refusals));
        return refusals;
    }

    /** What holds in the place of a value that no node may have; empty for Quorate's own, and for what has no such bounds. */
    public static Optional<String> instead(String name) {
        return Optional.ofNullable(FLOORS.get(name));
    }

    /** Why no node may have this, whoever has set it there; empty when it may. */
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
                refusals.add(Refusal.of(name, name + " cannot be set: it is no parameter"));
            }
        });
        if (parameters.getOrDefault("wal_level", "").toLowerCase(Locale.ROOT).startsWith("min")) {
            refusals.add(Refusal.of("wal_level", "wal_level cannot be minimal: no standby could follow"));
        }
        if (!WAITING.contains(
                parameters.getOrDefault("synchronous_commit", "on").toLowerCase(Locale.ROOT))) {
            refusals.add(Refusal.of(
                    "synchronous_commit",
                    "synchronous_commit cannot be below on for everybody: a failover would lose acknowledged writes;"
                            + " set it for a role or a session that can bear that"));
        }
        requireAtLeast(parameters, "max_wal_senders", standbys + SPARE_SENDERS, "the standbys", refusals);
        requireAtLeast(parameters, "superuser_reserved_connections", AGENT_SESSIONS, "the agents", refusals);
        requireAtLeast(
                parameters,
                "max_connections",
                number(parameters, "superuser_reserved_connections", AGENT_SESSIONS) + 1,
                "the agents and one client",
                refusals);
    }

    private static int number(Map<String, String> parameters, String name, int standard) {
        String value = parameters.getOrDefault(name, "");
        return value.matches("[0-9]{1,8}") ? Integer.parseInt(value) : standard;
    }

    /** What is no number is left to PostgreSQL. */
    private static void requireAtLeast(
            Map<String, String> parameters, String name, int least, String who, List<Refusal> refusals) {
        String value = parameters.getOrDefault(name, "");
        if (value.matches("[0-9]{1,9}") && Integer.parseInt(value) < least) {
            refusals.add(Refusal.of(name, name + " cannot be " + value + ": " + who + " need " + least + " or more"));
        }
    }

    private static void checkLine(String line, List<Refusal> refusals) {
        List<String> words = List.of(line.strip().split("\\s+"));
        String type = words.get(0);
        if (type.equals("local")) {
            refusals.add(new Refusal(
                    Optional.empty(), "'" + line + "': the only local socket is the agent's, clients connect by TCP"));
        } else if (!HBA_TYPES.contains(type)) {
            refusals.add(new Refusal(
                    Optional.empty(), "'" + line + "': expected a line that begins with host, hostssl or hostnossl"));
        } else if (line.endsWith("\\")) {
            refusals.add(new Refusal(Optional.empty(), "'" + line + "': a line must not go on in the next one"));
        } else if (line.contains(UpstreamConfig.REPLICATION_ROLE)) {
            refusals.add(new Refusal(
                    Optional.empty(),
                    "'" + line + "': " + UpstreamConfig.REPLICATION_ROLE + " is the nodes' own role"));
        } else if (line.contains(ServerSessions.AGENT_ROLE)) {
            refusals.add(new Refusal(
                    Optional.empty(), "'" + line + "': " + ServerSessions.AGENT_ROLE + " is the agents' own role"));
        } else if (tokens(line).containsAll(Set.of("trust", "replication"))) {
            refusals.add(new Refusal(
                    Optional.empty(), "'" + line + "': without a password anybody could pass for a standby"));
        }
    }

    private static void checkSlots(PostgresSettings settings, int standbys, List<Refusal> refusals) {
        settings.slots().stream()
                .map(PermanentSlot::name)
                .filter(UpstreamConfig::isOurSlot)
                .forEach(name -> refusals.add(new Refusal(
                        Optional.empty(), "slot " + name + " cannot be set: such names are the nodes' own")));
        Map<String, String> parameters = settings.parameters();
        requireAtLeast(
                Map.of(SLOTS, parameters.getOrDefault(SLOTS, ManagedConfig.DEFAULT_SLOTS)),
                SLOTS,
                settings.slots().isEmpty()
                        ? standbys
                        : OWN_SLOTS + settings.slots().size(),
                "the nodes themselves and the slots of all nodes",
                refusals);
        if (settings.hasLogicalSlots()
                && !parameters.getOrDefault("wal_level", LOGICAL).equalsIgnoreCase(LOGICAL)) {
            refusals.add(Refusal.of("wal_level", "wal_level has to be logical, for the logical slots"));
        }
        if (settings.hasLogicalSlots() && parameters.containsKey(FEEDBACK)) {
            refusals.add(Refusal.of(
                    FEEDBACK, FEEDBACK + " cannot be set beside logical slots: they need it, and have it on"));
        }
    }

    private static void checkIdentLine(String line, List<Refusal> refusals) {
        Optional<IdentLine> parsed = IdentLine.parse(line);
        if (parsed.isEmpty()) {
            refusals.add(
                    new Refusal(
                            Optional.empty(),
                            "'" + line
                                    + "': expected MAP SYSTEM-USER DATABASE-USER, each in quotes if it has a comma or a blank"));
        } else if (parsed.get().map().equals(IdentLine.OWN_MAP)) {
            refusals.add(new Refusal(
                    Optional.empty(), "'" + line + "': the map " + IdentLine.OWN_MAP + " is the agents' own"));
        }
    }

    /** As PostgreSQL sees them: lists may have blanks after their commas, anything may be quoted, and a comment may follow at once. */
    private static Set<String> tokens(String line) {
        return Set.copyOf(List.of(line.replaceAll("#.*", "").split("[\\s,\"]+")));
    }
}
