package io.quorate.agent.feature.settings;

import io.quorate.agent.config.ActiveSettings;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigSource;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.network.peer.FormatHold;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the values in the agent configuration file that are not in effect, as notes in the node's status and once in
 * the agent log. It also stores the active values for {@code quorate-agent check}.
 */
public final class ConfigWatch {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigWatch.class);

    /** An unchanged file can still become invalid, because it refers to other files. */
    private static final Duration REVALIDATION = Duration.ofMinutes(1);

    private static final int MAX_COMPARED_BYTES = 1 << 20;

    private final NodeId self;
    private final ConfigSource source;
    private final ClusterLog log;
    private final TaskRunner task = new TaskRunner(Task.AGENT_CONFIG, this::check);
    private final FormatHold formatHold;
    private volatile List<Remark> notes;

    private LoadedConfig reloaded;
    private Optional<Parsed> parsed = Optional.empty();

    private record Parsed(String text, LoadedConfig config, Deadline expiry) {}

    ConfigWatch(ConfigSource source, ClusterLog log) {
        this.reloaded = source.atStart();
        this.self = source.atStart().config().node();
        this.source = source;
        this.log = log;
        this.formatHold = new FormatHold(source.atStart().config().directories().state());
        // Even the first status must show a hold.
        this.notes = formatHold.notes();
    }

    public static ConfigWatch start(Scheduler scheduler, ConfigSource source, ClusterLog log) {
        ConfigWatch watch = new ConfigWatch(source, log);
        scheduler.start(watch.task);
        watch.task.runAfter(Duration.ofSeconds(1));
        return watch;
    }

    /** Returns the notes of the last check. May be called from any thread. */
    public List<Remark> notes() {
        return notes;
    }

    /**
     * Reads the file again, and returns a message for each setting that differed from its active value.
     *
     * @param apply puts the {@linkplain ActiveSettings#isReloadable reloadable} settings into effect
     */
    public synchronized List<String> reload(Consumer<AgentConfig> apply) throws IOException {
        LoadedConfig next;
        try {
            next = source.readAgain();
        } catch (ConfigException invalid) {
            throw new IOException(String.join("; ", invalid.problems()), invalid);
        }
        List<String> messages =
                ActiveSettings.of(source.atStart(), reloaded, log.applied().state()).differences(next).stream()
                        .filter(difference -> !difference.isFormerMemberPossible())
                        .map(difference -> ActiveSettings.isReloadable(difference.key())
                                ? "applied: " + difference.key()
                                : "not applied: " + difference.message())
                        .toList();
        apply.accept(next.config());
        reloaded = next;
        parsed = Optional.empty();
        LOG.atInfo()
                .addKeyValue("node", self)
                .addKeyValue("changes", messages)
                .log("reloaded the agent configuration file");
        task.runOnce();
        return messages;
    }

    synchronized boolean check() throws IOException {
        ClusterState state = log.applied().state();
        // A new cluster records eager_failover after its other settings, but before the first epoch.
        boolean isEagerFailoverPending = state.lastEpoch().equals(Epoch.NONE)
                && state.policies().number() == 0
                && source.atStart().config().clusterSettings().eagerFailover()
                && !state.settings().eagerFailover();
        if (!state.isBootstrapped() || isEagerFailoverPending) {
            return false;
        }
        ActiveSettings active = ActiveSettings.of(source.atStart(), reloaded, state);
        List<String> messages = new ArrayList<>(differences(active));
        if (state.primary().filter(primary -> primary.holder().equals(self)).isPresent()) {
            messages.addAll(IneffectiveParameters.notes(
                    state.postgresSettings().settings().parameters()));
        }
        List<Remark> found = Stream.concat(
                        formatHold.notes().stream(), messages.stream().map(ProblemCode.SETTING_NOT_IN_EFFECT::remark))
                .toList();
        found.stream()
                .filter(note -> !notes.contains(note))
                .forEach(note -> LOG.atWarn().addKeyValue("node", self).log(note.text()));
        notes = found;
        active.write(source.atStart().config().directories().state());
        return true;
    }

    private List<String> differences(ActiveSettings active) {
        try {
            List<String> expected = active.differences(source.atStart()).stream()
                    .filter(ActiveSettings.Difference::isFormerMemberPossible)
                    .map(ActiveSettings.Difference::key)
                    .toList();
            return active.differences(readIfChanged()).stream()
                    .filter(difference -> !difference.isFormerMemberPossible() || !expected.contains(difference.key()))
                    .map(ActiveSettings.Difference::message)
                    .toList();
        } catch (ConfigException invalid) {
            return List.of("the agent configuration file is not in effect, and the agent would not start with it: "
                    + String.join("; ", invalid.problems()));
        }
    }

    private LoadedConfig readIfChanged() throws ConfigException {
        String text;
        try (InputStream in = Files.newInputStream(source.file())) {
            text = new String(in.readNBytes(MAX_COMPARED_BYTES), StandardCharsets.ISO_8859_1);
        } catch (IOException unreadable) {
            // The full read describes the problem.
            return source.readAgain();
        }
        if (parsed.filter(last -> last.text().equals(text) && !last.expiry().hasPassed())
                .isEmpty()) {
            parsed = Optional.of(new Parsed(text, source.readAgain(), Deadline.in(REVALIDATION)));
        }
        return parsed.orElseThrow().config();
    }
}
