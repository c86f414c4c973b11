package io.quorate.agent.adoption;

import io.quorate.agent.decision.FirstPrimary;
import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.os.PeriodicTask;
import io.quorate.agent.peer.StatusBoard;
import io.quorate.agent.settings.NodeSettings;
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
 * Has what a server had before Quorate recorded for all nodes of the cluster that is founded on its data: its settings before it may become the
 * first primary, so that no node ever starts without them, and its slots as soon as it is. On the thread {@code adoption}, which ends with that.
 */
public final class AdoptionKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AdoptionKeeper.class);
    private static final Duration INTERVAL = Duration.ofMillis(200);
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final Duration HEARD = Duration.ofSeconds(5);

    private final NodeId self;
    private final ClusterLog log;
    private final Proposals proposals;
    private final StatusBoard board;
    private final Journal journal;
    private final Optional<AdoptedServer> server;
    private final PeriodicTask task = PeriodicTask.of("adoption", this::lookAtServer, this::logFailure);
    private Optional<Note> untold = Optional.empty();

    AdoptionKeeper(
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

    /** @param server empty on a witness */
    public static AdoptionKeeper start(
            NodeId self,
            ClusterLog log,
            Proposals proposals,
            StatusBoard board,
            Journal journal,
            Optional<AdoptedServer> server) {
        AdoptionKeeper keeper = new AdoptionKeeper(self, log, proposals, board, journal, server);
        if (server.isPresent()) {
            keeper.task.start(Duration.ZERO, INTERVAL);
        }
        return keeper;
    }

    /** Why this node's data must not found the cluster yet. */
    public Optional<String> obstacle() {
        String lastFailure =
                task.lastFailure().map(failure -> ": " + failure.getMessage()).orElse("");
        return areSettingsAwaited(log.applied().state())
                ? Optional.of("the settings of its server have to be recorded for all nodes first" + lastFailure)
                : Optional.empty();
    }

    /** Also where somebody has set others meanwhile. */
    private boolean areSettingsAwaited(ClusterState state) {
        return server.filter(AdoptedServer::isNew).isPresent()
                && state.lease().isEmpty()
                && state.systemIdentifier().isEmpty()
                && !areSettingsRecorded(state);
    }

    private boolean areSettingsRecorded(ClusterState state) {
        return state.settingsVersions().stream()
                .anyMatch(version -> version.requestedBy().equals(requester()));
    }

    private String requester() {
        return "adoption of " + self;
    }

    /** Performs one run of the background task on the calling thread, for tests. */
    void runOnce() {
        task.runOnce();
    }

    private void lookAtServer() throws IOException {
        look(server.orElseThrow());
    }

    void look(AdoptedServer adopted) throws IOException {
        adopted.look();
        ClusterState state = log.applied().state();
        tellRecorded(adopted, state);
        if (areSettingsAwaited(state)) {
            if (state.isFounded() && FirstPrimary.bringer(view(state)).equals(Optional.of(self))) {
                bringSettings(adopted, state);
            }
        } else if (!adopted.hasSlots()) {
            endOnceFounded(state);
        } else if (state.primary().isPresent()) {
            // Not sooner: a promotion takes what it finds for copies of another primary's.
            if (state.primary().get().holder().equals(self)) {
                bringSlots(adopted, state);
            } else {
                forgetSlots(
                        adopted,
                        state,
                        adopted.lostSlots(state.postgresSettings().settings()));
            }
        }
    }

    private void bringSettings(AdoptedServer adopted, ClusterState state) throws IOException {
        AdoptedSettings found = adopted.settings(state.postgresSettings().settings());
        if (!found.obstacles().isEmpty()) {
            throw new IOException(String.join("; ", found.obstacles()));
        }
        PostgresSettings settings = found.settings();
        String what = "records what " + self + "'s server was configured with before Quorate for all nodes: "
                + settings.parameters().size() + " parameters, "
                + settings.hbaLines().size() + " lines for clients";
        untold = Optional.of(Note.of(state.lastEpoch(), EventCode.SETTINGS_ADOPTED, what, found.left()));
        boolean unused = isRecorded(state, settings);
    }

    /** By what has been applied: a proposal's outcome may be unknown. */
    private void tellRecorded(AdoptedServer adopted, ClusterState state) {
        if (areSettingsRecorded(state)) {
            untold.ifPresent(journal::note);
            // Only once: another attempt may have found the same lines in files with other names.
            untold.map(Note::facts).map(EventCode::withoutCode).ifPresent(adopted::tell);
            untold = Optional.empty();
        }
    }

    /** Before that the data may still come. */
    private void endOnceFounded(ClusterState state) {
        if (state.systemIdentifier().isPresent()) {
            task.stopAfterCurrentRun();
        }
    }

    private void bringSlots(AdoptedServer adopted, ClusterState state) throws IOException {
        PostgresSettings before = state.postgresSettings().settings();
        Optional<PostgresSettings> next = adopted.withSlots(before, LIMIT);
        if (next.isEmpty()) {
            return;
        }
        List<String> lost = adopted.lostSlots(next.get());
        int standbys = view(state).dataMembersBut(Optional.of(self)).size();
        List<String> refusals = NodeSettings.refusals(next.get(), standbys);
        if (!refusals.isEmpty()) {
            journal.note(Note.of(
                    state.lastEpoch(),
                    EventCode.SLOTS_NOT_ADOPTED,
                    "leaves the slots that " + self + " had before Quorate there",
                    refusals));
            adopted.forgetSlots();
        } else if (next.get().equals(before)) {
            forgetSlots(adopted, state, lost);
        } else if (isRecorded(state, next.get())) {
            String what = "records the replication slots that " + self + "'s server had before Quorate for all nodes";
            journal.note(Note.of(state.lastEpoch(), EventCode.SLOTS_ADOPTED, what));
            forgetSlots(adopted, state, lost);
        }
    }

    private void forgetSlots(AdoptedServer adopted, ClusterState state, List<String> lost) throws IOException {
        if (!lost.isEmpty()) {
            String what = "the primary lacks the replication slots " + String.join(", ", lost) + ", which " + self
                    + "'s server had before Quorate: make them with 'clusterctl settings set --add-slot', and give their"
                    + " consumers a new copy of the data";
            journal.note(Note.of(state.lastEpoch(), EventCode.SLOTS_NOT_ADOPTED, what));
            adopted.tell(List.of(what));
        }
        adopted.forgetSlots();
    }

    private ClusterView view(ClusterState state) {
        return new ClusterView(state, board.all(), HEARD);
    }

    /** What was overtaken, or has no certain outcome, is looked at again. */
    private boolean isRecorded(ClusterState state, PostgresSettings settings) {
        SettingsVersion next = new SettingsVersion(
                state.postgresSettings().number() + 1, settings, requester(), System.currentTimeMillis());
        ProposalOutcome outcome =
                proposals.propose(new ChangeSettings(next), LIMIT).join();
        LOG.atInfo().addKeyValue("node", self).addKeyValue("outcome", outcome).log("settings of the adopted server");
        return outcome.isApplied();
    }

    private void logFailure(Exception failure) {
        LOG.atWarn()
                .addKeyValue("node", self)
                .setCause(failure)
                .log("what the server had before Quorate cannot be recorded");
    }

    @Override
    public void close() {
        task.close();
    }
}
