package io.quorate.agent.decision;

import io.quorate.common.Hint;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Promises;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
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

/** What an automatic choice of a candidate may give up: no acknowledged write, or with {@link Durability#ASYNC} some bytes. */
public record LossLimit(Candidacy candidacy, Promise candidate) {
    /** Of bytes that nobody can count. */
    public static final long NOT_KNOWN = Long.MAX_VALUE;

    /** Why the choice would have to be an operator's. */
    Optional<Obstacle> check() {
        ClusterState state = candidacy.state();
        boolean isAsync = state.settings().durability() == Durability.ASYNC;
        boolean goesByPosition = isFinal() || (isAsync && !state.isRecordLost());
        return goesByPosition ? tooFarBehind() : tooFewPromises();
    }

    /** WAL that is known to exist, or to have existed on the last holder, and that this candidate does not hold. */
    long lack() {
        WalHistory history = candidacy.state().walHistory();
        Stream<WalPosition> last = candidacy.state().vacancy().flatMap(Vacancy::position).stream();
        Stream<WalPosition> reported = candidacy.promises().stream().map(Promise::position);
        return Stream.concat(last, reported)
                .mapToLong(at -> history.lackedBytes(candidate.position(), at).orElse(NOT_KNOWN))
                .max()
                .orElse(0);
    }

    private boolean isFinal() {
        return candidacy.state().vacancy().map(Vacancy::positionIsFinal).orElse(false);
    }

    private Optional<Obstacle> tooFarBehind() {
        long lack = lack();
        long allowed = isFinal() ? 0 : candidacy.state().settings().maxLagOnFailoverBytes();
        return lack <= allowed
                ? Optional.empty()
                : Optional.of(Obstacle.waivable(
                        "the most advanced candidate " + candidate.node() + " lacks at least " + lack
                                + " bytes of what the last primary had written, allowed are " + allowed + acceptsLoss(),
                        isFinal() && lack != NOT_KNOWN
                                ? candidate.node() + " lacks " + lack + " bytes of what the last primary had written"
                                : lagging(candidate.node(), lack, allowed)));
    }

    /** For operators, by whom a switchover is refused for the same. */
    public static String lagging(NodeId node, long lag, long allowed) {
        return lag == NOT_KNOWN
                ? "how far " + node + " lags is not known"
                : node + " lags " + lag + " bytes: allowed (max_lag_on_failover) are " + allowed;
    }

    /** Every acknowledged write is surely among them only if they are as many as the last established epoch has recorded. */
    private Optional<Obstacle> tooFewPromises() {
        ClusterState state = candidacy.state();
        Set<NodeId> promised = new TreeSet<>();
        candidacy.promisesFor(candidate).forEach(promise -> promised.add(promise.node()));
        if (state.isRecordLost()) {
            Set<NodeId> missing = state.survivors();
            missing.removeAll(promised);
            String why = "the quorum was recovered, so every survivor with data has to promise first; missing are "
                    + missing;
            return missing.isEmpty()
                    ? Optional.empty()
                    : Optional.of(Obstacle.waivable(why + acceptsLoss() + reasonsInBrackets(), why));
        }
        if (state.sync().isEmpty()) {
            Optional<NodeId> last = state.vacancy().map(Vacancy::lastHolder);
            return last.isEmpty() || promised.contains(last.get())
                    ? Optional.empty()
                    : Optional.of(notEstablished(last.get()));
        }
        return Promises.holdEverything(state, candidacy.promisesFor(candidate))
                ? Optional.empty()
                : Optional.of(unsafe(state.sync().get(), promised));
    }

    private Obstacle notEstablished(NodeId last) {
        String why = "only " + last + " can be chosen, because no epoch was established yet";
        return Obstacle.waivable(why + acceptsLoss(), why);
    }

    private Obstacle unsafe(SyncReplication recorded, Set<NodeId> promised) {
        String members = recorded.isAlone()
                ? ""
                : recorded.promises() + " of " + recorded.members().keySet() + ", or of ";
        String what = "which acknowledged writes " + candidate.node() + " lacks is not known: there are promises of "
                + promised + ", needed are those of " + members + recorded.holder() + orLastHolder(recorded)
                + acceptsLoss() + reasonsInBrackets();
        List<NodeId> copies = otherDirectories(recorded);
        if (copies.isEmpty()) {
            return Obstacle.waivable(what, tooFew(recorded, promised));
        }
        boolean isEach = promised.equals(Set.copyOf(copies));
        String why = "the data of " + Wording.list(copies)
                + " were copied or replaced: nobody can tell whether they hold every acknowledged write";
        return Obstacle.waivable(what, isEach ? why : tooFew(recorded, promised) + "; " + why)
                .withWay(Hint.of(
                        "if all nodes were moved by copying them, 'clusterctl failover --to " + candidate.node()
                                + "' opens the cluster",
                        "clusterctl failover --to " + candidate.node()));
    }

    private String tooFew(SyncReplication recorded, Set<NodeId> promised) {
        return recorded.isAlone()
                ? "only " + recorded.holder() + " has every acknowledged write: it writes without standbys"
                : "a safe choice needs the promises of " + recorded.promises() + " of "
                        + Wording.list(recorded.members().keySet()) + ", and " + candidacy.introduction()
                        + Wording.list(promised);
    }

    /** Of nodes that the record counts on, and that promise with another life of their data directory than the one it means. */
    private List<NodeId> otherDirectories(SyncReplication recorded) {
        Map<NodeId, Incarnation> meant = new TreeMap<>(recorded.members());
        meant.put(recorded.holder(), recorded.incarnation());
        return candidacy.promises().stream()
                .filter(promise -> meant.containsKey(promise.node())
                        && !promise.incarnation().equals(meant.get(promise.node())))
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
                .map(last -> ", or of " + last)
                .orElse("");
    }

    private String reasonsInBrackets() {
        return candidacy.obstacles().isEmpty() ? "" : " (" + candidacy.reasons() + ")";
    }

    private String acceptsLoss() {
        return "; 'clusterctl failover --to " + candidate.node() + "' accepts the loss";
    }
}
