package io.quorate.agent.feature.reconcile;

import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.postgres.archive.OwnArchiver;
import io.quorate.common.ArchiveSettings;
import io.quorate.common.ClusterOption;
import io.quorate.common.EventCode;
import io.quorate.common.OperationKind;
import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Records in the cluster-wide settings that this node has archived WAL with its own archiver, so that no other primary
 * discards WAL with the placeholder. This class is not thread-safe, and never waits for the Raft log.
 */
public final class ArchiveRecorder {
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final String PARAMETER = ClusterOption.ARCHIVE_REQUIRED.parameter();

    private final NodeId self;
    private final Proposals proposals;
    private final Journal journal;
    private final OwnArchiver archiver;
    private CompletableFuture<?> proposal = CompletableFuture.completedFuture(true);

    /** Earlier files do not count, so that neither an upgrade nor the removal of the record causes a new record. */
    private Instant since = Instant.now();

    /** The timeline of this node's promotion, until another node is promoted. */
    private Optional<Timeline> timeline = Optional.empty();

    private boolean isDue;

    public ArchiveRecorder(NodeId self, Proposals proposals, Journal journal, OwnArchiver archiver) {
        this.self = self;
        this.proposals = proposals;
        this.journal = journal;
        this.archiver = archiver;
    }

    /** Proposes the record if it is due. A proposal that is not applied is repeated by a later call. */
    void poll(ClusterState state, Supplier<ClusterView> view) throws IOException {
        ArchiveSettings settings =
                new ArchiveSettings(state.postgresSettings().settings().parameters());
        if (settings.isArchiving() || settings.isModeOff() || state.isFollowing()) {
            since = Instant.now();
            timeline = Optional.empty();
            isDue = false;
            return;
        }
        Optional<Timeline> previous = timeline;
        state.primary()
                .ifPresent(primary -> timeline = Optional.of(primary.timeline())
                        .filter(_ -> primary.holder().equals(self)));
        // The shutdown in a switchover can archive the first file, so a former primary checks once more.
        Optional<Timeline> written = timeline.or(() -> previous);
        isDue = isDue || (written.isPresent() && archiver.hasArchived(written.get(), since));
        if (isDue
                && proposal.isDone()
                && OperationConflicts.refusals(view.get(), OperationKind.SETTINGS_CHANGE)
                        .isEmpty()) {
            propose(state);
        }
    }

    private void propose(ClusterState state) {
        PostgresSettings old = state.postgresSettings().settings();
        Map<String, String> parameters = new TreeMap<>(old.parameters());
        parameters.put(PARAMETER, "on");
        SettingsVersion next = new SettingsVersion(
                state.postgresSettings().number() + 1,
                new PostgresSettings(parameters, old.hbaLines(), old.identLines()).withSlots(old.slots()),
                "agent of " + self,
                System.currentTimeMillis());
        proposal = proposals.propose(new ChangeSettings(next), LIMIT).thenAccept(outcome -> {
            if (outcome.isApplied()) {
                journal.note(Note.of(
                        state.lastEpoch(),
                        EventCode.ARCHIVE_REQUIRED,
                        "set " + PARAMETER + " = on, because " + self + " has archived WAL with its own archiver:"
                                + " from now on, every primary needs one"));
            }
        });
    }
}
