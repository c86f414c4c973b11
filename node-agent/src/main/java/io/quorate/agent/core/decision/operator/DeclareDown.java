package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.ClusterConditions.when;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.Vacancy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Implements rule O13, by which an operator declares that the host of a paused primary is off.
 *
 * <p>The coordinator resumes the cluster and releases the lease on the holder's behalf. Both commands exist in every
 * Raft log format. A new command would be unavailable in a cluster with an older format, which cannot switch to a later
 * one while a member is down. The release names no final WAL position, so the election needs the same promises as after
 * an expiry, and loses no acknowledged write even if the declaration is false.
 */
public record DeclareDown(ClusterView view, NodeId node, Epoch epoch) {
    private static final Conditions<DeclareDown> LEASE = Conditions.<DeclareDown>of(
                    Condition.single("the node holds the lease of the named epoch", DeclareDown::otherLease))
            .then(Condition.single(
                    "the cluster is paused or resuming",
                    request -> when(
                            !request.view.state().isLeasePaused(),
                            (request.view.state().pause().blocksLeaseChanges()
                                            ? "a switchover is in progress"
                                            : "the cluster is not paused")
                                    + ", so the lease of " + request.node
                                    + " expires automatically if that node is down: see 'clusterctl status'")))
            .then(Condition.checkedBy(
                    "every reachable agent",
                    "neither the node's agent nor its PostgreSQL server responds, and no standby receives WAL from it"))
            .then(Condition.checkedBy("the Raft log", "the lease has not been renewed since these checks began"));

    static final List<Conditions<?>> CONDITIONS = List.of(LEASE);

    /** Returns true if an earlier declaration has ended this lease, and at most one lease was granted since. */
    public boolean isDone() {
        ClusterState state = view.state();
        return state.vacancy()
                .or(() -> state.lease().flatMap(Lease::predecessor))
                .filter(ended ->
                        ended.epoch().equals(epoch) && ended.lastHolder().equals(node))
                .filter(Vacancy::wasDeclaredDown)
                .isPresent();
    }

    /** Returns the reasons for rejecting the declaration, as messages for the operator. */
    public List<String> refusals() {
        return LEASE.refusals(this);
    }

    /**
     * Returns the commands to propose in this order, if there are no {@link #refusals}. The release completes the resume.
     * If it is not applied, the cluster stays resuming, and the declaration can be repeated. Only a renewal can otherwise
     * complete a resume, so the renewal count keeps a late release from ending a lease that is no longer paused. A
     * stopped cluster is not resumed, so that it stays stopped.
     */
    public List<ClusterCommand> commands(String requestedBy) {
        List<ClusterCommand> commands = new ArrayList<>();
        view.state()
                .switchover()
                .ifPresent(pending -> commands.add(
                        new ClusterCommand.EndSwitchover(pending.id(), false, node + " was declared down")));
        if (view.state().pause().kind() == PauseState.Kind.PAUSED
                && !view.state().pause().isStopped()) {
            commands.add(new ClusterCommand.ResumeCluster(requestedBy));
        }
        commands.add(new ClusterCommand.ReleaseLease(
                node,
                epoch,
                view.state().lease().orElseThrow().renewals(),
                Optional.empty(),
                Optional.empty(),
                Vacancy.declaredDownReason(requestedBy),
                ReasonFields.NONE.with(Flag.DECLARED_DOWN).in(view.state())));
        return commands;
    }

    /** Describes the election that would follow. */
    public List<String> outlook() {
        Candidacy.Choice choice = Candidacy.of(view).choice();
        return List.of(
                choice.chosen()
                        .map(best -> best.node() + " is expected to be elected")
                        .orElseGet(() -> "no node could be elected now"
                                + choice.obstacle()
                                        .map(obstacle -> ": " + obstacle.message())
                                        .orElse("")),
                view.state().activeSettings().isAsync()
                        ? "durability is async: writes that no standby has received will be lost, and"
                                + " max_lag_on_failover does not limit the loss of writes made during the pause"
                        : "the election will lose no acknowledged write");
    }

    private Optional<String> otherLease() {
        ClusterState state = view.state();
        if (state.lease().isEmpty()) {
            return Optional.of("no node holds the lease"
                    + (state.pause().blocksLeaseChanges()
                            ? ": run 'clusterctl resume' to start an election"
                            : ", so an election is already open: see 'clusterctl status'"));
        }
        Lease lease = state.lease().get();
        return when(
                !lease.isHeldBy(node, epoch),
                node + " does not hold the lease of epoch " + epoch + ": the current epoch is " + lease.epoch()
                        + ", and its lease holder is " + lease.holder());
    }
}
