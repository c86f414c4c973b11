package io.quorate.agent.adoption;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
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
    private static final Duration PAUSE = Duration.ofSeconds(2);

    private final ServerContext on;
    private final Supplier<Optional<String>> preflight;
    private final BooleanSupplier isServerThere;
    private volatile Optional<String> obstacle = Optional.empty();
    private volatile boolean isNew;
    private boolean isExamined;
    private long examinedAt;

    public AdoptedServer(ServerContext on, Supplier<Optional<String>> preflight, BooleanSupplier isServerThere) {
        this.on = on;
        this.preflight = preflight;
        this.isServerThere = isServerThere;
        look();
    }

    /**
     * Checks whether there is data to adopt. While the node waits for the others, data may appear or disappear, and a
     * server running on it may stop. Blocks while the data is examined, which happens when it is first seen, and again
     * while adoption is prevented and no server is running there.
     */
    public synchronized void look() {
        boolean isBrought = !on.rejoin().isUnderWay()
                && DataDirectoryLook.majorVersion(on.files().data()).isPresent()
                && Files.notExists(on.files().config());
        Optional<String> present = isBrought ? obstacle : Optional.empty();
        if (isBrought && (!isExamined || (present.isPresent() && isDue()))) {
            present = preflight.get();
            examinedAt = System.nanoTime();
        }
        isExamined = isBrought;
        // Update in this order. Otherwise there would be a moment in which nothing prevents a bootstrap.
        isNew = isBrought && present.isEmpty();
        obstacle = present;
    }

    private boolean isDue() {
        return System.nanoTime() - examinedAt >= PAUSE.toNanos() && !isServerThere.getAsBoolean();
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
     * @param ofAll the cluster-wide settings that an operator has already made, which take precedence
     * @throws IOException if a file cannot be read; the message names the file
     */
    public AdoptedSettings settings(PostgresSettings ofAll) throws IOException {
        AdoptedSettings adopted = AdoptedSettings.read(on, ofAll);
        List<String> slots = AdoptedSettings.slots(on.files());
        if (!slots.isEmpty()) {
            on.writer().makeDirectory(on.files().state());
            on.writer().write(on.files().formerSlots(), String.join("\n", slots) + "\n");
        }
        return adopted;
    }

    /** Shows the settings that were not adopted in this node's status, for a limited time. */
    public void tell(List<String> left) {
        left.forEach(text ->
                on.problems().noteForAWhile(ProblemCode.SETTING_NOT_ADOPTED.remark("not adopted as a cluster-wide setting: " + text)));
    }

    /** Returns true if some of the adopted server's slots are not recorded yet. */
    public boolean hasSlots() {
        return Files.exists(on.files().formerSlots());
    }

    /**
     * Returns the cluster-wide settings with the adopted server's slots added. They are unchanged if it no longer has
     * any. This method blocks.
     *
     * @return empty while the server cannot be queried
     */
    public Optional<PostgresSettings> withSlots(PostgresSettings ofAll, Duration limit) throws IOException {
        Path names = on.files().formerSlots();
        List<PermanentSlot> slots = new ArrayList<>(ofAll.slots());
        try (ServerSession session = on.sessions().open(Deadline.in(limit))) {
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
        return Optional.of(fitting(ofAll.withSlots(slots)));
    }

    /**
     * Returns the slots that the server had before adoption and that are missing from these settings, because a
     * switchover came first or they were already lost.
     */
    public List<String> lostSlots(PostgresSettings ofAll) throws IOException {
        List<String> kept = ofAll.slots().stream().map(PermanentSlot::name).toList();
        return Files.readString(on.files().formerSlots())
                .lines()
                .filter(name -> !name.isBlank() && !kept.contains(name))
                .toList();
    }

    /** Removes hot_standby_feedback if there are logical slots, because it is then always on. */
    private static PostgresSettings fitting(PostgresSettings settings) {
        TreeMap<String, String> parameters = new TreeMap<>(settings.parameters());
        if (settings.hasLogicalSlots()) {
            parameters.remove(SettingsRules.FEEDBACK);
        }
        return new PostgresSettings(parameters, settings.hbaLines(), settings.identLines(), settings.slots());
    }

    /** Deletes the stored slot names, once the slots have become cluster-wide or cannot become so. */
    public void forgetSlots() throws IOException {
        on.writer().delete(on.files().formerSlots());
    }
}
