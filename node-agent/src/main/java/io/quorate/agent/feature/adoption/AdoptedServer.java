package io.quorate.agent.feature.adoption;

import io.quorate.agent.core.observation.AdoptionObstacle;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.config.OriginalConfiguration;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects what an adopted server had before Quorate, to make it cluster-wide: its settings, which are read from its
 * files, and its replication slots, whose details only the running server can report. The slot names are stored until
 * the slots are recorded or dropped, so that they survive restarts of the agent and the server.
 */
public final class AdoptedServer {
    private static final Logger LOG = LoggerFactory.getLogger(AdoptedServer.class);
    private static final String NAMED_SLOTS =
            " FROM pg_replication_slots WHERE slot_name = ANY (string_to_array(?, ' '))";
    private static final String SLOTS = "SELECT slot_name, database, plugin" + NAMED_SLOTS
            + " AND NOT temporary AND wal_status IS DISTINCT FROM 'lost' ORDER BY slot_name";

    /** The interval between two examinations of a data directory in which no server is running. */
    private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(2);

    /** The interval for work that waits for an operator: a running server, or a slot that is still in use. */
    private static final Duration SLOW_INTERVAL = Duration.ofSeconds(5);

    private final ServerContext context;
    private final Supplier<Optional<AdoptionObstacle>> preflight;
    private final BooleanSupplier isServerRunning;
    private final SlotChoices slotChoices;
    private volatile Optional<AdoptionObstacle> obstacle = Optional.empty();
    private volatile boolean isNew;
    private boolean isExamined;
    private long examinedAt;
    private Deadline nextDrop = Deadline.in(Duration.ZERO);

    public AdoptedServer(
            ServerContext context,
            Supplier<Optional<AdoptionObstacle>> preflight,
            BooleanSupplier isServerRunning,
            SlotChoices slotChoices) {
        this.context = context;
        this.preflight = preflight;
        this.isServerRunning = isServerRunning;
        this.slotChoices = slotChoices;
        check();
    }

    /**
     * Checks whether there is data to adopt. While the node waits for the others, data may appear or disappear, and a
     * server running on it may stop. Blocks while the data is examined, which happens when it is first seen, and again
     * while adoption is prevented.
     */
    public synchronized void check() {
        boolean hasExistingData = !context.rejoin().isUnderWay()
                && DataDirectoryProbe.majorVersion(context.files().data()).isPresent()
                && Files.notExists(context.files().config())
                && !isFromOwnInitdb();
        Optional<AdoptionObstacle> present = hasExistingData ? obstacle : Optional.empty();
        if (hasExistingData && (!isExamined || (present.isPresent() && isDue(present.get())))) {
            present = preflight.get();
            examinedAt = System.nanoTime();
        }
        isExamined = hasExistingData;
        // Update in this order. Otherwise there would be a moment in which nothing prevents a bootstrap.
        isNew = hasExistingData && present.isEmpty();
        obstacle = present;
    }

    /** Returns true only if this node has certainly created the data itself, so that there is nothing to adopt. */
    private boolean isFromOwnInitdb() {
        try {
            Optional<Long> created = StateFile.ignoreIfDamaged(
                    context.files().initdbSystemIdentifier(),
                    StandardCharsets.ISO_8859_1,
                    text -> Optional.of(Long.parseUnsignedLong(text.strip())));
            return created.isPresent()
                    && created.equals(DataDirectoryProbe.systemIdentifier(context.files()))
                    && context.fence().isMarked();
        } catch (IOException e) {
            LOG.atDebug().setCause(e).log("could not determine whether this node has created the data directory");
            return false;
        }
    }

    /** Returns true at once when the server has stopped, because its clients are waiting from then on. */
    private boolean isDue(AdoptionObstacle last) {
        long age = System.nanoTime() - examinedAt;
        return last.isServerRunning()
                ? age >= SLOW_INTERVAL.toNanos() || !isServerRunning.getAsBoolean()
                : age >= RECHECK_INTERVAL.toNanos();
    }

    /** Returns the reason why a cluster must not be created from this data, as of the last check. */
    public Optional<AdoptionObstacle> obstacle() {
        return obstacle;
    }

    /**
     * Returns true if there is adoptable data that no agent has started yet. The result is that of the last check, so
     * the caller never waits for the disk.
     */
    public boolean isNew() {
        return isNew;
    }

    /**
     * Returns the settings from the server's files, and stores the names of its replication slots. Must be called
     * before the agent first starts the server.
     *
     * @param clusterWide the cluster-wide settings that an operator has already made, which take precedence
     * @throws IOException if a file cannot be read; the message names the file
     */
    public AdoptedSettings settings(PostgresSettings clusterWide) throws IOException {
        new OriginalConfiguration(context).save();
        AdoptedSettings adopted = AdoptedSettings.read(context, clusterWide);
        List<SlotPlan.Entry> plan =
                SlotPlan.of(context.files(), slotChoices, adopted.settings().slots());
        storeNames(
                context.files().formerSlots(),
                plan.stream().filter(entry -> !entry.isDropped()).map(SlotPlan.Entry::slot));
        storeNames(
                obsoleteSlots(), plan.stream().filter(SlotPlan.Entry::isDropped).map(SlotPlan.Entry::slot));
        return adopted;
    }

    private void storeNames(Path file, Stream<String> slots) throws IOException {
        String names = slots.map(slot -> slot + "\n").collect(Collectors.joining());
        if (names.equals(Files.exists(file) ? SmallFiles.readString(file) : "")) {
            return;
        }
        if (names.isEmpty()) {
            context.writer().delete(file);
        } else {
            context.writer().makeDirectory(context.files().state());
            context.writer().write(file, names);
        }
    }

    /** Returns the file that lists the slots of the former standbys until they have been dropped. */
    private Path obsoleteSlots() {
        return context.files().state().resolve("obsolete_slots.txt");
    }

    boolean hasObsoleteSlots() {
        return Files.exists(obsoleteSlots());
    }

    /**
     * Drops the slots of the former standbys, and returns the names of those that this call dropped. A slot that is in
     * use, or a server that is down, is left to a later call. A slot that has become permanent meanwhile is kept, and
     * so is one that the operator creates again with the name of a dropped slot.
     */
    List<String> dropObsoleteSlots(PostgresSettings clusterWide, Duration limit) throws IOException {
        if (!nextDrop.hasPassed()) {
            return List.of();
        }
        nextDrop = Deadline.in(SLOW_INTERVAL);
        String names = String.join(" ", notPermanent(obsoleteSlots(), clusterWide));
        List<String> dropped = new ArrayList<>();
        try (ServerSession session = context.sessions().open(Deadline.in(limit))) {
            session.rows(
                            "SELECT slot_name, pg_drop_replication_slot(slot_name)::text" + NAMED_SLOTS
                                    + " AND NOT active",
                            names)
                    .forEach(row -> dropped.add(row.get(0).orElseThrow()));
            storeNames(
                    obsoleteSlots(),
                    session.rows("SELECT slot_name" + NAMED_SLOTS + " ORDER BY 1", names).stream()
                            .map(row -> row.get(0).orElseThrow()));
        } catch (SQLException e) {
            LOG.atDebug().setCause(e).log("could not drop the replication slots of the former standbys yet");
        }
        return dropped.stream().sorted().toList();
    }

    /** Shows the settings that were not adopted in this node's status, for a limited time. */
    public void reportSkipped(List<String> skipped) {
        skipped.forEach(text -> context.problems()
                .noteTemporarily(
                        ProblemCode.SETTING_NOT_ADOPTED.remark("not adopted as a cluster-wide setting: " + text)));
    }

    /** Returns true if some of the adopted server's slots are not recorded yet. */
    public boolean hasSlots() {
        return Files.exists(context.files().formerSlots());
    }

    /**
     * Returns the cluster-wide settings with the adopted server's slots added. They are unchanged if it no longer has
     * any. This method blocks.
     *
     * @return empty while the server cannot be queried
     */
    public Optional<PostgresSettings> withSlots(PostgresSettings clusterWide, Duration limit) throws IOException {
        Path names = context.files().formerSlots();
        List<PermanentSlot> slots = new ArrayList<>(clusterWide.slots());
        try (ServerSession session = context.sessions().open(Deadline.in(limit))) {
            for (List<Optional<String>> row :
                    session.rows(SLOTS, SmallFiles.readString(names).strip().replace('\n', ' '))) {
                PermanentSlot slot = new PermanentSlot(
                        row.get(0).orElse(""), row.get(1).orElse(""), row.get(2).orElse(""));
                if (slots.stream().noneMatch(other -> other.name().equals(slot.name()))) {
                    slots.add(slot);
                }
            }
        } catch (SQLException isDown) {
            return Optional.empty();
        }
        return Optional.of(withoutFeedbackParameter(clusterWide.withSlots(slots)));
    }

    /**
     * Returns the slots that the server had before adoption and that are missing from these settings, because a
     * switchover came first or they were already lost.
     */
    public List<String> lostSlots(PostgresSettings clusterWide) throws IOException {
        return notPermanent(context.files().formerSlots(), clusterWide);
    }

    private static List<String> notPermanent(Path names, PostgresSettings clusterWide) throws IOException {
        List<String> kept =
                clusterWide.slots().stream().map(PermanentSlot::name).toList();
        return SmallFiles.readString(names)
                .lines()
                .filter(name -> !name.isBlank() && !kept.contains(name))
                .toList();
    }

    /** Removes hot_standby_feedback if there are logical slots, because it is then always on. */
    private static PostgresSettings withoutFeedbackParameter(PostgresSettings settings) {
        TreeMap<String, String> parameters = new TreeMap<>(settings.parameters());
        if (settings.hasLogicalSlots()) {
            parameters.remove(SettingsRules.FEEDBACK);
        }
        return new PostgresSettings(parameters, settings.hbaLines(), settings.identLines(), settings.slots());
    }

    /** Deletes the stored slot names, once the slots have become cluster-wide or cannot become so. */
    public void forgetSlots() throws IOException {
        context.writer().delete(context.files().formerSlots());
    }
}
