package io.quorate.agent.feature.adoption;

import io.quorate.agent.core.decision.FirstPrimary;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.AdoptionObstacle;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.config.OriginalConfiguration;
import io.quorate.common.EventCode;
import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the previous configuration of an adopted server as cluster-wide settings, when a cluster is created from that
 * server's data. The parameters are recorded before the server may become the first primary, so that no node ever
 * starts without them. Its replication slots are recorded, or dropped, as soon as it is the primary. Runs on the thread
 * {@code adoption}, which exits when this is done.
 */
public final class AdoptionTask implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AdoptionTask.class);
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final Duration STATUS_MAX_AGE = Duration.ofSeconds(5);

    private final NodeId self;
    private final ClusterLog log;
    private final Proposals proposals;
    private final StatusBoard board;
    private final Journal journal;
    private final Optional<AdoptedServer> server;
    private final TaskRunner task = TaskRunner.of(Task.ADOPTION, this::lookAtServer);
    private Optional<Note> pendingNote = Optional.empty();
    private List<String> needingAction = List.of();

    AdoptionTask(
            NodeId self,
            ClusterLog log,
            Proposals proposals,
            StatusBoard board,
            Journal journal,
            Optional<AdoptedServer> server) {
        this.self = self;
        this.log = log;
        this.proposals = proposals;
        this.board = board;
        this.journal = journal;
        this.server = server;
    }

    /**
     * Starts the task.
     *
     * @param server the adopted server; empty on a witness
     */
    public static AdoptionTask start(
            NodeId self,
            ClusterLog log,
            Proposals proposals,
            StatusBoard board,
            Journal journal,
            Optional<AdoptedServer> server) {
        AdoptionTask adoption = new AdoptionTask(self, log, proposals, board, journal, server);
        if (server.isPresent()) {
            adoption.task.start();
        }
        return adoption;
    }

    /** Returns the reason why this node cannot become the first primary yet, or empty if it can. */
    public Optional<AdoptionObstacle> obstacle() {
        String lastFailure =
                task.lastFailure().map(failure -> ": " + failure.getMessage()).orElse("");
        return areSettingsAwaited(log.applied().state())
                ? Optional.of(AdoptionObstacle.blocked(
                        "the adopted server's settings must first be recorded as cluster-wide settings" + lastFailure,
                        false))
                : Optional.empty();
    }

    /**
     * Returns true if the adopted server's settings still have to be recorded, even if an operator has recorded other
     * settings in the meantime.
     */
    private boolean areSettingsAwaited(ClusterState state) {
        return server.filter(AdoptedServer::isNew).isPresent()
                && state.lease().isEmpty()
                && !state.isFollowing()
                && state.systemIdentifier().isEmpty()
                && !areSettingsRecorded(state);
    }

    private boolean areSettingsRecorded(ClusterState state) {
        return state.settingsVersions().stream()
                .anyMatch(version -> version.requestedBy().equals(requester()));
    }

    private String requester() {
        return OriginalConfiguration.REQUESTER_PREFIX + self;
    }

    /** Performs one run of the background task on the calling thread, for tests. */
    void runOnce() {
        task.runOnce();
    }

    private void lookAtServer() throws IOException {
        reconcile(server.orElseThrow());
    }

    void reconcile(AdoptedServer adopted) throws IOException {
        adopted.check();
        ClusterState state = log.applied().state();
        reportRecorded(adopted, state);
        if (areSettingsAwaited(state)) {
            if (state.isBootstrapped()
                    && FirstPrimary.nodeWithExistingData(view(state)).equals(Optional.of(self))) {
                recordSettings(adopted, state);
            }
        } else if (!adopted.hasSlots() && adopted.hasObsoleteSlots()) {
            dropObsoleteSlots(adopted, state);
        } else if (!adopted.hasSlots()) {
            stopIfBootstrapped(state);
        } else if (state.primary().isPresent()) {
            // Wait for the promotion, because it would treat recorded slots as copies of another primary's slots.
            if (state.primary().get().holder().equals(self)) {
                recordSlots(adopted, state);
            } else {
                forgetSlots(
                        adopted,
                        state,
                        adopted.lostSlots(state.postgresSettings().settings()));
            }
        }
    }

    private void recordSettings(AdoptedServer adopted, ClusterState state) throws IOException {
        AdoptedSettings found = adopted.settings(state.postgresSettings().settings());
        if (!found.obstacles().isEmpty()) {
            throw new IOException(String.join("; ", found.obstacles()));
        }
        PostgresSettings settings = found.settings();
        String what =
                "recorded the configuration that " + self + "'s server had before adoption as cluster-wide settings: "
                        + settings.parameters().size() + " parameters, "
                        + settings.hbaLines().size() + " pg_hba.conf rules";
        pendingNote = Optional.of(Note.of(state.lastEpoch(), EventCode.SETTINGS_ADOPTED, what, found.skipped()));
        needingAction = found.needingAction();
        var _ = tryRecord(state, settings);
    }

    /**
     * Reports the recorded settings once they appear in the applied state. The outcome of the proposal is not used,
     * because it may be unknown.
     */
    private void reportRecorded(AdoptedServer adopted, ClusterState state) {
        if (pendingNote.isPresent() && areSettingsRecorded(state)) {
            journal.note(pendingNote.get());
            // Report only once, because another attempt may have found the same lines in files with other names.
            adopted.reportSkipped(needingAction);
            pendingNote = Optional.empty();
        }
    }

    /** Stops the thread once the cluster has its data. Until then, this node may still be given data to adopt. */
    private void stopIfBootstrapped(ClusterState state) {
        if (state.systemIdentifier().isPresent()) {
            task.stopAfterCurrentRun();
        }
    }

    /** Drops the slots once the cluster has a primary. Until then, the operator can still return to the old standbys. */
    private void dropObsoleteSlots(AdoptedServer adopted, ClusterState state) throws IOException {
        if (state.primary().isEmpty()) {
            return;
        }
        List<String> dropped =
                adopted.dropObsoleteSlots(state.postgresSettings().settings(), LIMIT);
        if (!dropped.isEmpty()) {
            journal.note(Note.of(
                    state.lastEpoch(),
                    EventCode.SLOTS_DROPPED,
                    "dropped the replication slots that " + self + "'s server had for its former standbys: "
                            + String.join(", ", dropped)));
        }
    }

    private void recordSlots(AdoptedServer adopted, ClusterState state) throws IOException {
        PostgresSettings before = state.postgresSettings().settings();
        Optional<PostgresSettings> next = adopted.withSlots(before, LIMIT);
        if (next.isEmpty()) {
            return;
        }
        List<String> lost = adopted.lostSlots(next.get());
        int standbys = view(state).dataMembersExcept(Optional.of(self)).size();
        List<String> refusals = NodeSettings.refusals(next.get(), standbys);
        if (!refusals.isEmpty()) {
            journal.note(Note.of(
                    state.lastEpoch(),
                    EventCode.SLOTS_NOT_ADOPTED,
                    "did not record the replication slots that " + self
                            + " had before adoption; they stay on that node only",
                    refusals));
            adopted.forgetSlots();
        } else if (next.get().equals(before)) {
            forgetSlots(adopted, state, lost);
        } else if (tryRecord(state, next.get())) {
            String what =
                    "recorded the replication slots that " + self + "'s server had before adoption as permanent slots";
            journal.note(Note.of(state.lastEpoch(), EventCode.SLOTS_ADOPTED, what));
            forgetSlots(adopted, state, lost);
        }
    }

    private void forgetSlots(AdoptedServer adopted, ClusterState state, List<String> lost) throws IOException {
        if (!lost.isEmpty()) {
            String what = "the primary lacks the replication slots " + String.join(", ", lost) + ", which " + self
                    + "'s server had before adoption: create them with 'clusterctl settings set --add-slot', and give their"
                    + " consumers a new copy of the data";
            journal.note(Note.of(state.lastEpoch(), EventCode.SLOTS_NOT_ADOPTED, what));
            adopted.reportSkipped(List.of(what));
        }
        adopted.forgetSlots();
    }

    private ClusterView view(ClusterState state) {
        return new ClusterView(state, board.all(), STATUS_MAX_AGE);
    }

    /**
     * Proposes the settings, and returns true if they were applied. A proposal that was superseded or has an unknown
     * outcome is retried in the next run.
     */
    private boolean tryRecord(ClusterState state, PostgresSettings settings) {
        SettingsVersion next = new SettingsVersion(
                state.postgresSettings().number() + 1, settings, requester(), System.currentTimeMillis());
        ProposalOutcome outcome =
                proposals.propose(new ChangeSettings(next), LIMIT).join();
        LOG.atInfo()
                .addKeyValue("node", self)
                .addKeyValue("outcome", outcome)
                .log("proposed the adopted server's settings as cluster-wide settings");
        return outcome.isApplied();
    }

    @Override
    public void close() {
        task.close();
    }
}
