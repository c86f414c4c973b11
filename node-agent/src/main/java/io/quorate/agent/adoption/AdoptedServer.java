package io.quorate.agent.adoption;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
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

/**
 * Collects what an adopted server had before Quorate, to make it cluster-wide: its settings, which are read from its
 * files, and its replication slots, whose details only the running server can report. The slot names are stored until
 * the slots are recorded, so that they survive restarts of the agent and the server.
 */
public final class AdoptedServer {
    private static final String SLOTS = "SELECT slot_name, database, plugin FROM pg_replication_slots"
            + " WHERE NOT temporary AND wal_status IS DISTINCT FROM 'lost' AND slot_name = ANY (string_to_array(?, ' '))"
            + " ORDER BY slot_name";

    /** The interval between two examinations of a data directory in which no server is running. */
    private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(2);

    private final ServerContext context;
    private final Supplier<Optional<String>> preflight;
    private final BooleanSupplier isServerRunning;
    private volatile Optional<String> obstacle = Optional.empty();
    private volatile boolean isNew;
    private boolean isExamined;
    private long examinedAt;

    public AdoptedServer(ServerContext context, Supplier<Optional<String>> preflight, BooleanSupplier isServerRunning) {
        this.context = context;
        this.preflight = preflight;
        this.isServerRunning = isServerRunning;
        check();
    }

    /**
     * Checks whether there is data to adopt. While the node waits for the others, data may appear or disappear, and a
     * server running on it may stop. Blocks while the data is examined, which happens when it is first seen, and again
     * while adoption is prevented and no server is running there.
     */
    public synchronized void check() {
        boolean hasExistingData = !context.rejoin().isUnderWay()
                && DataDirectoryProbe.majorVersion(context.files().data()).isPresent()
                && Files.notExists(context.files().config());
        Optional<String> present = hasExistingData ? obstacle : Optional.empty();
        if (hasExistingData && (!isExamined || (present.isPresent() && isDue()))) {
            present = preflight.get();
            examinedAt = System.nanoTime();
        }
        isExamined = hasExistingData;
        // Update in this order. Otherwise there would be a moment in which nothing prevents a bootstrap.
        isNew = hasExistingData && present.isEmpty();
        obstacle = present;
    }

    private boolean isDue() {
        return System.nanoTime() - examinedAt >= RECHECK_INTERVAL.toNanos() && !isServerRunning.getAsBoolean();
    }

    /** Returns the reason why a cluster must not be created from this data, as of the last check. */
    public Optional<String> obstacle() {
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
        AdoptedSettings adopted = AdoptedSettings.read(context, clusterWide);
        List<String> slots = AdoptedSettings.slots(context.files());
        if (!slots.isEmpty()) {
            context.writer().makeDirectory(context.files().state());
            context.writer().write(context.files().formerSlots(), String.join("\n", slots) + "\n");
        }
        return adopted;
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
                    session.rows(SLOTS, Files.readString(names).strip().replace('\n', ' '))) {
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
        List<String> kept =
                clusterWide.slots().stream().map(PermanentSlot::name).toList();
        return Files.readString(context.files().formerSlots())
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
