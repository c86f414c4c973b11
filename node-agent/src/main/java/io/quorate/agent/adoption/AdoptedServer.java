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
 * What this node's server had before Quorate, for all nodes: its settings, which its files tell, and its slots, of which only the running server
 * tells what they are. Their names are kept until they are recorded, also while agent and server are down.
 */
public final class AdoptedServer {
    private static final String SLOTS = "SELECT slot_name, database, plugin FROM pg_replication_slots"
            + " WHERE NOT temporary AND wal_status IS DISTINCT FROM 'lost' AND slot_name = ANY (string_to_array(?, ' '))"
            + " ORDER BY slot_name";

    /** Between two looks at data in which nothing runs. */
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
     * The data may come, and go, while the others are waited for, and the server there may end. Blocks while data are examined: when they are
     * seen first, and again as long as something speaks against them and nothing runs there.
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
        // The other way round nothing would stand in the way of a founding for a moment.
        isNew = isBrought && present.isEmpty();
        obstacle = present;
    }

    private boolean isDue() {
        return System.nanoTime() - examinedAt >= PAUSE.toNanos() && !isServerThere.getAsBoolean();
    }

    /** Why these data must not found a cluster. As it was seen last, likewise. */
    public Optional<String> obstacle() {
        return obstacle;
    }

    /** There are data that may be adopted, and no agent has started yet. As it was seen last: who asks waits for no disk. */
    public boolean isNew() {
        return isNew;
    }

    /**
     * What its files say. Before the server is started for the first time: its slots are noted as well.
     *
     * @param ofAll what somebody has set for all nodes already: it wins
     * @throws IOException when a file cannot be read; the message names it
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

    /** What the status of this node says for a while. */
    public void tell(List<String> left) {
        left.forEach(text ->
                on.problems().noteForAWhile(ProblemCode.SETTING_NOT_ADOPTED.remark("not for all nodes: " + text)));
    }

    /** Some of its slots are not recorded yet. */
    public boolean hasSlots() {
        return Files.exists(on.files().formerSlots());
    }

    /**
     * The settings of all nodes with its slots; the same ones when it has none any more. Blocks.
     *
     * @return empty while the server does not tell them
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

    /** Those that it had before, and are not in these settings: a switchover came first, or they were lost already. */
    public List<String> lostSlots(PostgresSettings ofAll) throws IOException {
        List<String> kept = ofAll.slots().stream().map(PermanentSlot::name).toList();
        return Files.readString(on.files().formerSlots())
                .lines()
                .filter(name -> !name.isBlank() && !kept.contains(name))
                .toList();
    }

    /** Beside logical slots every server has this on. */
    private static PostgresSettings fitting(PostgresSettings settings) {
        TreeMap<String, String> parameters = new TreeMap<>(settings.parameters());
        if (settings.hasLogicalSlots()) {
            parameters.remove(SettingsRules.FEEDBACK);
        }
        return new PostgresSettings(parameters, settings.hbaLines(), settings.identLines(), settings.slots());
    }

    /** They are those of all nodes now, or cannot be. */
    public void forgetSlots() throws IOException {
        on.writer().delete(on.files().formerSlots());
    }
}
