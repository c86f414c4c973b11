package io.quorate.agent.core.loop;

import io.quorate.consensus.command.ClusterCommand.ReleaseLease;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Releases the lease of one epoch after its server has been shut down. Runs on the operation thread. */
final class FinalRelease {
    private static final Logger LOG = LoggerFactory.getLogger(FinalRelease.class);
    private static final int ATTEMPTS = 8;

    private final NodeParts parts;
    private final BlockingProposals proposals;
    private final Epoch epoch;

    /** The number of renewals that a rejection has revealed. With a slow disk, this node applies them much later. */
    private long knownRenewals;

    FinalRelease(NodeParts parts, BlockingProposals proposals, Epoch epoch) {
        this.parts = parts;
        this.proposals = proposals;
        this.epoch = epoch;
    }

    /**
     * Proposes the release. If a renewal that was still in flight causes a rejection, the release is sent again,
     * because that renewal changes nothing here.
     *
     * @param end the end of the WAL; empty if it is not known for certain
     * @param to the standby that has all WAL, if a specific one should take over
     * @return the outcome of the last attempt; unknown if the lease was no longer held
     */
    ProposalOutcome send(Optional<WalPosition> end, Optional<NodeId> to, String why) {
        ProposalOutcome outcome = new ProposalOutcome.Unknown("the release was not sent");
        for (int i = 0; i < ATTEMPTS; i++) {
            Optional<ProposalOutcome> sent = sendOnce(end, to, why);
            outcome = sent.orElse(outcome);
            if (sent.filter(FinalRelease::isRenewedMeanwhile).isEmpty()) {
                break;
            }
        }
        return outcome;
    }

    /** Returns the log message for the outcome of a release. */
    static String describe(ProposalOutcome outcome) {
        if (outcome instanceof ProposalOutcome.Unknown) {
            return "could not confirm the release of the lease";
        }
        return outcome.isApplied() ? "released the lease" : "could not release the lease";
    }

    private static boolean isRenewedMeanwhile(ProposalOutcome outcome) {
        return outcome instanceof ProposalOutcome.Rejected refused
                && refused.rejection().code() == Rejection.Code.RENEWED_MEANWHILE;
    }

    /** Proposes the release once, or returns empty if this node no longer holds the lease. */
    private Optional<ProposalOutcome> sendOnce(Optional<WalPosition> end, Optional<NodeId> to, String why) {
        ClusterState state = parts.log().applied().state();
        Optional<Lease> lease = state.lease();
        if (lease.isEmpty() || !lease.get().isHeldBy(parts.self(), epoch)) {
            return Optional.empty();
        }
        boolean isRequested = state.switchover()
                .filter(pending ->
                        to.equals(Optional.of(pending.to())) && pending.fields().has(Flag.REQUESTED))
                .isPresent();
        long renewals = Math.max(lease.get().renewals(), knownRenewals);
        // From here on, the server must not be started as writable until the outcome is known.
        parts.clock().end(epoch);
        ProposalOutcome outcome = proposals.propose(new ReleaseLease(
                parts.self(),
                epoch,
                renewals,
                end,
                to,
                why,
                ReasonFields.NONE.with(Flag.REQUESTED, isRequested).in(state)));
        knownRenewals = isRenewedMeanwhile(outcome) ? renewals + 1 : renewals;
        LOG.atInfo()
                .addKeyValue("node", parts.self())
                .addKeyValue("epoch", epoch)
                .addKeyValue("lsn", end.map(Object::toString).orElse("unknown"))
                .addKeyValue("to", to.map(NodeId::name).orElse("any eligible node"))
                .addKeyValue("reason", why)
                .addKeyValue("outcome", outcome)
                .log(describe(outcome) + " after the shutdown");
        return Optional.of(outcome);
    }
}
