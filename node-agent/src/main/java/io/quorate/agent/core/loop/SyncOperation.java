package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.sync.SyncStep;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.consensus.command.ActivatePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.EstablishEpoch;
import io.quorate.consensus.command.ClusterCommand.RecordSync;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs one step towards the desired set of synchronous standbys, on the operation thread. A command with an unknown
 * outcome is proposed again until its outcome is known, and nothing else is done meanwhile. If it were applied late,
 * after a later step, it would violate the invariant of the steps. Its revision ensures that only one copy is applied.
 */
public final class SyncOperation implements SyncStep.Handler<ActionResult<SyncOperation.Outcome>> {
    private static final Logger LOG = LoggerFactory.getLogger(SyncOperation.class);
    private static final Duration APPLY = Duration.ofMinutes(10);
    private static final int TRIES = 3;

    private final NodeParts parts;
    private final BlockingProposals proposals;
    private final NodeView view;
    private final SyncStep step;
    private final Epoch epoch;
    private final Optional<ClusterCommand> unsettled;

    /**
     * Creates the operation.
     *
     * @param unsettled an earlier command that may still be applied
     */
    SyncOperation(
            NodeParts parts,
            BlockingProposals proposals,
            NodeView view,
            SyncStep step,
            Optional<ClusterCommand> unsettled) {
        this.parts = parts;
        this.proposals = proposals;
        this.view = view;
        this.step = step;
        this.epoch = view.state().lastEpoch();
        this.unsettled = unsettled;
    }

    /** The outcome of a step. */
    sealed interface Outcome {
        /** The set is in effect. All commits that were acknowledged under an older set precede the given position. */
        record Applied(SyncSet set, Lsn from) implements Outcome {}

        /** The Raft log has applied the command, or contains a later one. */
        record Settled() implements Outcome {}

        /** The Raft log has rejected the command, and would reject it again. */
        record Refused() implements Outcome {}

        /** The outcome is unknown, and the command may still be applied. */
        record Unknown(ClusterCommand command) implements Outcome {}
    }

    ActionResult<Outcome> run() {
        return unsettled.isPresent() ? propose(unsettled.get()) : step.accept(this);
    }

    @Override
    public ActionResult<Outcome> keep(SyncStep.Keep keep) {
        return ActionResult.done(new Outcome.Settled());
    }

    @Override
    public ActionResult<Outcome> awaitConfirmation(SyncStep.AwaitConfirmation await) {
        return ActionResult.done(new Outcome.Settled());
    }

    @Override
    public ActionResult<Outcome> apply(SyncStep.Apply apply) {
        ActionResult<Lsn> result = parts.server().applySync(epoch, apply.set(), APPLY);
        if (result instanceof ActionResult.Done<Lsn> done) {
            return ActionResult.done(new Outcome.Applied(apply.set(), done.value()));
        }
        return ActionResult.failed(((ActionResult.Failed<Lsn>) result).reason());
    }

    @Override
    public ActionResult<Outcome> record(SyncStep.Record record) {
        SyncSet inEffect = view.server().replication().configured().orElse(SyncSet.BLOCKED);
        long revision = view.state().established().orElseThrow().revision();
        return propose(new RecordSync(self(), epoch, record.members(), record.promises(), inEffect, revision));
    }

    @Override
    public ActionResult<Outcome> establish(SyncStep.Establish establish) {
        Optional<Incarnation> incarnation = view.server().incarnation();
        return incarnation.isPresent()
                ? propose(new EstablishEpoch(
                        self(),
                        epoch,
                        incarnation.get(),
                        establish.standbys(),
                        establish.acknowledgements(),
                        view.state().policies().number()))
                : ActionResult.failed("the incarnation of the data directory is unknown");
    }

    @Override
    public ActionResult<Outcome> activate(SyncStep.Activate activate) {
        long revision = view.state().established().orElseThrow().revision();
        return propose(new ActivatePolicy(self(), epoch, view.state().policies().number(), revision));
    }

    private NodeId self() {
        return parts.self();
    }

    private ActionResult<Outcome> propose(ClusterCommand command) {
        boolean isPerhapsSubmitted = unsettled.isPresent();
        for (int i = 0; i < TRIES; i++) {
            ProposalOutcome outcome = proposals.propose(command);
            if (outcome instanceof ProposalOutcome.Rejected refused) {
                LOG.atInfo()
                        .addKeyValue("node", self())
                        .addKeyValue("epoch", epoch)
                        .addKeyValue("rejection", refused.rejection())
                        .log("a change of the synchronous standbys was rejected");
                Rejection.Code code = refused.rejection().code();
                boolean isInvalid = code == Rejection.Code.QUORUM_NOT_SAFE || code == Rejection.Code.POLICY_CHANGED;
                return ActionResult.done(isInvalid ? new Outcome.Refused() : new Outcome.Settled());
            }
            if (outcome.isApplied()) {
                return ActionResult.done(new Outcome.Settled());
            }
            isPerhapsSubmitted |= outcome instanceof ProposalOutcome.Unknown;
        }
        return isPerhapsSubmitted
                ? ActionResult.done(new Outcome.Unknown(command))
                : ActionResult.failed("could not submit the change of the synchronous standbys to a Raft leader");
    }
}
