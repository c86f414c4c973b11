package io.quorate.agent.core.decision;

import io.quorate.common.Hint;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Promises;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalHistory;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Checks how much data an automatic election of a candidate could lose. No acknowledged write may be lost, except that
 * {@link Durability#ASYNC} allows a limited number of bytes.
 */
public record LossLimit(Candidacy candidacy, Promise candidate) {
    /** The value for a number of bytes that cannot be determined. */
    public static final long UNKNOWN_BYTES = Long.MAX_VALUE;

    /** Returns the reason why only an operator may choose this candidate, or empty if an automatic election is safe. */
    Optional<Obstacle> check() {
        ClusterState state = candidacy.state();
        boolean allowsLimitedLoss = state.activeSettings().isAsync() && !state.isSyncRecordLost();
        boolean goesByPosition = isFinal() || allowsLimitedLoss;
        return (goesByPosition ? tooFarBehind() : tooFewPromises())
                .or(() -> state.acknowledgedBeyond(candidate.position()).map(this::lacksAcknowledged));
    }

    /** Describes a candidate that has enough promises, of which one must come from a disk that has lost WAL. */
    private Obstacle lacksAcknowledged(WalPosition acknowledged) {
        ClusterState state = candidacy.state();
        List<NodeId> awaited = state.members().keySet().stream()
                .filter(state::isReliedOn)
                .filter(node -> candidacy
                        .promise(node)
                        .flatMap(promise -> state.acknowledgedBeyond(promise.position()))
                        .isEmpty())
                .toList();
        String why = candidate.node() + " lacks commits that were acknowledged up to " + acknowledged
                + ", so a disk was reverted or has lost writes"
                + (awaited.isEmpty() ? "" : "; waiting for " + Wording.list(awaited));
        String failover = "clusterctl failover --to " + candidate.node();
        return Obstacle.waivable(why + failoverHint(), why)
                .withHint(Hint.of(
                        (awaited.isEmpty() ? "" : "bring back " + Wording.list(awaited) + ", or ") + "run '" + failover
                                + "' to accept the loss",
                        failover));
    }

    /**
     * Returns the number of bytes of WAL that this candidate lacks, compared with the promising nodes and the last
     * lease holder.
     */
    long missingBytes() {
        WalHistory history = candidacy.state().walHistory();
        Stream<WalPosition> last = candidacy.state().vacancy().flatMap(Vacancy::position).stream();
        Stream<WalPosition> reported = candidacy.promises().stream()
                .filter(promise -> !candidacy.affectedByLostWal().contains(promise.node()))
                .filter(promise -> !isAbandoned(promise))
                .map(Promise::position);
        return Stream.concat(last, reported)
                .mapToLong(at -> history.missingBytes(candidate.position(), at).orElse(UNKNOWN_BYTES))
                .max()
                .orElse(0);
    }

    /**
     * Returns true for an excluded node that has stopped before its promotion was recorded. It has accepted no client, so the final
     * position of the last primary still covers every commit.
     */
    private boolean isAbandoned(Promise promise) {
        Timeline timeline = promise.position().timeline();
        return isFinal()
                && candidacy.state().unreported().stream()
                        .anyMatch(reserved -> reserved.timeline().equals(timeline))
                && candidacy.obstacles().getOrDefault(promise.node(), List.of()).stream()
                        .anyMatch(WrongData::isObstacle);
    }

    private boolean isFinal() {
        return candidacy.state().vacancy().map(Vacancy::positionIsFinal).orElse(false);
    }

    private Optional<Obstacle> tooFarBehind() {
        long missingBytes = missingBytes();
        long allowed = isFinal() ? 0 : candidacy.state().settings().maxLagOnFailoverBytes();
        return missingBytes <= allowed
                ? Optional.empty()
                : Optional.of(Obstacle.waivable(
                        "the most advanced candidate " + candidate.node() + " lacks at least " + missingBytes
                                + " bytes of the last primary's WAL, but the limit is " + allowed + " bytes"
                                + failoverHint(),
                        isFinal() && missingBytes != UNKNOWN_BYTES
                                ? candidate.node() + " lacks " + missingBytes + " bytes of the last primary's WAL"
                                : lagging(candidate.node(), missingBytes, allowed)));
    }

    static String unknownLag(NodeId node) {
        return "the replication lag of " + node + " is unknown";
    }

    private static String lagging(NodeId node, long lag, long allowed) {
        return lag == UNKNOWN_BYTES
                ? unknownLag(node)
                : node + " has a replication lag of " + lag + " bytes, but max_lag_on_failover is " + allowed
                        + " bytes";
    }

    /**
     * Returns an obstacle if there are too few promises. The promising nodes are guaranteed to have every acknowledged
     * write only if they satisfy the record of the last established epoch.
     */
    private Optional<Obstacle> tooFewPromises() {
        ClusterState state = candidacy.state();
        Set<NodeId> promised = new TreeSet<>();
        candidacy.promisesFor(candidate).forEach(promise -> promised.add(promise.node()));
        if (state.isSyncRecordLost()) {
            Set<NodeId> missing = state.survivors();
            missing.removeAll(promised);
            String why =
                    "after a quorum recovery, the election needs a promise from every surviving data node; missing: "
                            + missing;
            return missing.isEmpty()
                    ? Optional.empty()
                    : Optional.of(Obstacle.waivable(why + failoverHint() + reasonsInBrackets(), why));
        }
        if (state.sync().isEmpty()) {
            Optional<NodeId> last = state.vacancy().map(Vacancy::lastHolder);
            return last.isEmpty() || promised.contains(last.get())
                    ? Optional.empty()
                    : Optional.of(notEstablished(last.get()));
        }
        return Promises.coverAllAcknowledgedWrites(state, candidacy.promisesFor(candidate))
                ? Optional.empty()
                : Optional.of(unsafe(state.sync().get(), promised));
    }

    private Obstacle notEstablished(NodeId last) {
        String why = "only " + last + " can be elected, because no epoch has been established yet";
        return Obstacle.waivable(why + failoverHint(), why);
    }

    private Obstacle unsafe(SyncReplication recorded, Set<NodeId> promised) {
        String members = recorded.isAlone()
                ? ""
                : recorded.promises() + " of " + recorded.members().keySet() + ", or from ";
        String what = candidate.node() + " may lack acknowledged writes: the election has promises from " + promised
                + ", but needs them from " + members + recorded.holder() + orLastHolder(recorded) + failoverHint()
                + reasonsInBrackets();
        List<NodeId> copies = nodesWithOtherIncarnation(recorded);
        if (copies.isEmpty()) {
            return Obstacle.waivable(what, tooFew(recorded, promised));
        }
        boolean isEach = promised.equals(Set.copyOf(copies));
        String why = "the data directory of " + Wording.list(copies)
                + (candidacy.affectedByLostWal().containsAll(copies) ? " has lost WAL" : " was copied or replaced")
                + ", so it may not contain every acknowledged write";
        return Obstacle.waivable(what, isEach ? why : tooFew(recorded, promised) + "; " + why)
                .withHint(Hint.of(
                        "if all nodes were moved by copying their data, run 'clusterctl failover --to "
                                + candidate.node() + "' to make the cluster writable",
                        "clusterctl failover --to " + candidate.node()));
    }

    private String tooFew(SyncReplication recorded, Set<NodeId> promised) {
        return recorded.isAlone()
                ? "only " + recorded.holder()
                        + " has every acknowledged write: it commits without a synchronous standby"
                : "a safe election needs promises from " + recorded.promises() + " of "
                        + Wording.list(recorded.members().keySet()) + ", and " + candidacy.introduction()
                        + Wording.list(promised);
    }

    /**
     * Returns the nodes in the synchronous replication record that promised with a different incarnation than the
     * recorded one.
     */
    private List<NodeId> nodesWithOtherIncarnation(SyncReplication recorded) {
        Map<NodeId, Incarnation> expected = new TreeMap<>(recorded.members());
        expected.put(recorded.holder(), recorded.incarnation());
        return candidacy.promises().stream()
                .filter(promise -> expected.containsKey(promise.node())
                        && !promise.incarnation().equals(expected.get(promise.node())))
                .map(Promise::node)
                .toList();
    }

    private String orLastHolder(SyncReplication recorded) {
        return candidacy
                .state()
                .vacancy()
                .filter(vacancy -> vacancy.completeness().isPresent())
                .map(Vacancy::lastHolder)
                .filter(last -> !last.equals(recorded.holder()))
                .map(last -> ", or from " + last)
                .orElse("");
    }

    private String reasonsInBrackets() {
        return candidacy.obstacles().isEmpty() ? "" : " (" + candidacy.reasons() + ")";
    }

    private String failoverHint() {
        return "; run 'clusterctl failover --to " + candidate.node() + "' to accept the possible data loss";
    }
}
