package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Promises;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalHistory;
import io.quorate.consensus.model.WalPosition;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Validates the evidence for a lease grant. The caller has already checked that the grantee is a data member and that
 * no node holds the lease.
 */
public record GrantEvidence(ClusterState state, NodeId grantee) implements Evidence.Handler<GrantEvidence.Verdict> {

    /**
     * The result of the validation: either the reason for rejecting the evidence, or the amount of WAL that the grantee
     * is known to lack.
     */
    record Verdict(long possibleLossBytes, Optional<Rejection> refusal) {
        static Verdict valid(long possibleLossBytes) {
            return new Verdict(possibleLossBytes, Optional.empty());
        }

        static Verdict refuse(Code code, String detail) {
            return new Verdict(0, CommandPreconditions.refuse(code, detail));
        }
    }

    /**
     * Validates a grant to the first primary, which requires that no system identifier is recorded
     * (EVIDENCE_DOES_NOT_FIT). Once a timeline has been reserved, the last holder may have written to its database
     * before recording the identifier, so only that node can be the first primary.
     */
    @Override
    public Verdict firstPrimary(Evidence.FirstPrimary evidence) {
        if (state.systemIdentifier().isPresent()) {
            return Verdict.refuse(
                    Code.EVIDENCE_DOES_NOT_FIT,
                    "the cluster has already had a primary: its system identifier is recorded");
        }
        boolean wasLast =
                state.vacancy().map(Vacancy::lastHolder).filter(grantee::equals).isPresent();
        if (state.lastTimeline().isPresent() && !wasLast) {
            return Verdict.refuse(
                    Code.EVIDENCE_DOES_NOT_FIT, "a node other than " + grantee + " may already have been primary");
        }
        return Verdict.valid(0);
    }

    /**
     * Validates a grant that is based on an election.
     *
     * <p>The system identifier must be recorded. The grantee must not be in maintenance mode, and must have a priority
     * above 0 unless it was the last holder, which may be the only node with all writes. The promises must come from
     * distinct data members, including the grantee (EVIDENCE_DOES_NOT_FIT).
     *
     * <p>The grantee must not be behind any promise in the command, the acknowledged position or the final WAL position of the last primary
     * (BEHIND_EVIDENCE). If there is no final position, the promises must cover every acknowledged write
     * (TOO_FEW_PROMISES, {@link Promises#coverAllAcknowledgedWrites}). With {@link Durability#ASYNC}, the grantee must
     * instead lack at most {@code maxLagOnFailoverBytes} of the WAL that the last primary is known to have written
     * (BEHIND_EVIDENCE).
     */
    @Override
    public Verdict promises(Evidence.Promises evidence) {
        if (state.systemIdentifier().isEmpty()) {
            return Verdict.refuse(
                    Code.EVIDENCE_DOES_NOT_FIT,
                    "the cluster has not had a primary yet: its system identifier is not recorded");
        }
        boolean wasLast =
                state.vacancy().map(Vacancy::lastHolder).filter(grantee::equals).isPresent();
        if (Objects.requireNonNull(state.members().get(grantee)).priority() == 0 && !wasLast) {
            return Verdict.refuse(Code.EVIDENCE_DOES_NOT_FIT, grantee + " has priority 0 and cannot be elected");
        }
        if (state.isInMaintenance(grantee)) {
            return Verdict.refuse(Code.EVIDENCE_DOES_NOT_FIT, grantee + " is in maintenance mode");
        }
        Optional<String> findInvalidPromise = findInvalidPromise(evidence.promises());
        if (findInvalidPromise.isPresent()) {
            return Verdict.refuse(Code.EVIDENCE_DOES_NOT_FIT, findInvalidPromise.get());
        }
        WalPosition own = ownPosition(evidence.promises());
        WalHistory history = state.walHistory();
        for (Promise other : evidence.promises()) {
            if (history.compare(own, other.position()) < 0) {
                return Verdict.refuse(
                        Code.BEHIND_EVIDENCE,
                        grantee + " at " + own + " is behind " + other.node() + " at " + other.position());
            }
        }
        Optional<WalPosition> acknowledged = state.acknowledgedBeyond(own);
        if (acknowledged.isPresent()) {
            return Verdict.refuse(
                    Code.BEHIND_EVIDENCE,
                    grantee + " at " + own + " lacks the acknowledged position " + acknowledged.get());
        }
        Optional<WalPosition> end = state.vacancy().flatMap(Vacancy::position);
        boolean isFinal = state.vacancy().filter(Vacancy::positionIsFinal).isPresent();
        if (isFinal) {
            return againstFinalEnd(own, end.orElseThrow());
        }
        if (state.isSyncRecordLost()) {
            return againstAllSurvivors(evidence.promises(), own);
        }
        return switch (state.activeSettings().durability()) {
            case ASYNC -> end.map(last -> againstLastPrimary(own, last)).orElse(Verdict.valid(0));
            case QUORUM, STRICT -> againstRecord(evidence.promises());
        };
    }

    /**
     * Checks the promises against the synchronous replication record. With enough promises, the most advanced promising
     * node has every acknowledged write. Any other WAL of the last primary was never acknowledged to a client.
     */
    private Verdict againstRecord(List<Promise> promises) {
        Set<NodeId> promised = new TreeSet<>();
        promises.forEach(promise -> promised.add(promise.node()));
        if (state.sync().isEmpty()) {
            Optional<NodeId> last = state.vacancy().map(Vacancy::lastHolder);
            boolean isThere = last.isEmpty() || promised.contains(last.get());
            return isThere
                    ? Verdict.valid(0)
                    : Verdict.refuse(
                            Code.TOO_FEW_PROMISES,
                            "no epoch has been established yet, so the election needs the promise of " + last.get());
        }
        SyncReplication recorded = state.sync().get();
        return Promises.coverAllAcknowledgedWrites(state, promises)
                ? Verdict.valid(0)
                : Verdict.refuse(
                        Code.TOO_FEW_PROMISES,
                        "the promises of " + promised + " are not enough: the election needs promises from "
                                + recorded.promises() + " of " + recorded.members() + ", or from " + recorded.holder()
                                + " with incarnation " + recorded.incarnation()
                                + ", or from the last lease holder with the incarnation that it was elected with");
    }

    /**
     * Requires a promise from every survivor. After a quorum recovery, the most advanced survivor is the best available
     * choice in any durability mode.
     */
    private Verdict againstAllSurvivors(List<Promise> promises, WalPosition own) {
        Set<NodeId> missing = state.survivors();
        promises.forEach(promise -> missing.remove(promise.node()));
        return missing.isEmpty()
                ? Verdict.valid(bytesBehindLastPrimary(own))
                : Verdict.refuse(
                        Code.TOO_FEW_PROMISES,
                        "after a quorum recovery, the election needs the promises of all surviving nodes; missing: "
                                + missing);
    }

    private Verdict againstFinalEnd(WalPosition own, WalPosition end) {
        return state.walHistory().compare(own, end) < 0
                ? Verdict.refuse(
                        Code.BEHIND_EVIDENCE,
                        grantee + " at " + own + " is behind the last primary's final WAL position " + end)
                : Verdict.valid(0);
    }

    private Verdict againstLastPrimary(WalPosition own, WalPosition end) {
        Optional<Long> lacks = state.walHistory().missingBytes(own, end);
        long allowed = state.settings().maxLagOnFailoverBytes();
        if (lacks.isEmpty() || lacks.get() > allowed) {
            return Verdict.refuse(
                    Code.BEHIND_EVIDENCE,
                    grantee + " at " + own + " lacks "
                            + lacks.map(bytes -> bytes + " bytes").orElse("an unknown amount")
                            + " of the last primary's WAL, which ended at or after " + end + "; max_lag_on_failover is "
                            + allowed + " bytes");
        }
        return Verdict.valid(lacks.get());
    }

    /**
     * Validates a grant for a manual failover. A failover with this ID to the grantee must be pending, and the promises
     * must come from distinct data members, including the grantee (EVIDENCE_DOES_NOT_FIT). After a quorum recovery, a
     * survivor that held the lease must also have promised, because its lease never expired (TOO_FEW_PROMISES). The
     * grantee may be behind other nodes; the WAL that it is known to lack is recorded.
     */
    @Override
    public Verdict operatorChoice(Evidence.OperatorChoice evidence) {
        Optional<Switchover> named = state.switchover()
                .filter(pending -> pending.id() == evidence.switchoverId())
                .filter(pending -> pending.kind() == Switchover.Kind.FAILOVER)
                .filter(pending -> pending.to().equals(grantee));
        if (named.isEmpty()) {
            return Verdict.refuse(
                    Code.EVIDENCE_DOES_NOT_FIT,
                    "no failover with ID " + evidence.switchoverId() + " to " + grantee + " is pending");
        }
        Optional<String> findInvalidPromise = findInvalidPromise(evidence.promises());
        if (findInvalidPromise.isPresent()) {
            return Verdict.refuse(Code.EVIDENCE_DOES_NOT_FIT, findInvalidPromise.get());
        }
        Optional<NodeId> unfenced = holderThatSurvived(state)
                .filter(holder -> evidence.promises().stream()
                        .noneMatch(promise -> promise.node().equals(holder)));
        if (unfenced.isPresent()) {
            return Verdict.refuse(
                    Code.TOO_FEW_PROMISES,
                    unfenced.get()
                            + " held the lease when the quorum was lost, and that lease never expired: the failover needs the promise of that node first");
        }
        WalPosition own = ownPosition(evidence.promises());
        long loss = bytesBehindLastPrimary(own);
        for (Promise other : evidence.promises()) {
            loss = Math.max(loss, minimumBytesBehind(own, other.position()));
        }
        return Verdict.valid(loss);
    }

    /** Returns the member that held the lease when the quorum was lost, until the next grant. */
    static Optional<NodeId> holderThatSurvived(ClusterState state) {
        return state.vacancy()
                .map(Vacancy::lastHolder)
                .filter(holder ->
                        state.hasJustBeenRecovered() && state.members().containsKey(holder));
    }

    private Optional<String> findInvalidPromise(List<Promise> promises) {
        Set<NodeId> seen = new HashSet<>();
        for (Promise reported : promises) {
            Optional<Rejection> notData = CommandPreconditions.isPromotable(state, reported.node());
            if (notData.isPresent()) {
                return Optional.of(notData.get().detail());
            }
            if (!reported.epoch().equals(state.lastEpoch().next())) {
                return Optional.of("the promise of " + reported.node() + " is for epoch " + reported.epoch() + ", not "
                        + state.lastEpoch().next());
            }
            if (reported.renewals().isPresent()) {
                return Optional.of("the promise of " + reported.node()
                        + " was made during a suspicion of the lease holder that has since ended");
            }
            if (!seen.add(reported.node())) {
                return Optional.of("the promise of " + reported.node() + " appears more than once");
            }
        }
        return seen.contains(grantee) ? Optional.empty() : Optional.of("the promise of " + grantee + " is missing");
    }

    private WalPosition ownPosition(List<Promise> promises) {
        return promises.stream()
                .filter(reported -> reported.node().equals(grantee))
                .map(Promise::position)
                .findFirst()
                .orElseThrow();
    }

    private long bytesBehindLastPrimary(WalPosition own) {
        return state.vacancy()
                .flatMap(Vacancy::position)
                .map(end -> minimumBytesBehind(own, end))
                .orElse(0L);
    }

    /**
     * Returns a lower bound for the amount of WAL that the grantee lacks. It is used where the grant is accepted
     * regardless of the loss.
     */
    private long minimumBytesBehind(WalPosition own, WalPosition end) {
        return state.walHistory()
                .missingBytes(own, end)
                .orElseGet(() -> Math.max(1, end.lsn().bytesSince(own.lsn())));
    }
}
