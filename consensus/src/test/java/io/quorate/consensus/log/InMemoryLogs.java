package io.quorate.consensus.log;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The Raft logs of a whole cluster in one process, without network, files or elections, for tests and simulations.
 * Nothing happens spontaneously: the test decides which node leads, which is isolated, and what is lost.
 *
 * <p>Unless a {@link #delay} is set, a command is applied on all reachable nodes before {@link ClusterLog#propose}
 * returns. One thread notifies the listeners of all nodes. Thread-safe; outcomes complete on the thread that decides
 * them, without a lock held.
 */
public final class InMemoryLogs implements AutoCloseable {

    /** Runs a task after a delay. A simulation supplies an implementation that uses simulated time. */
    public interface Timer {
        void after(Duration delay, Runnable task);
    }

    private final Map<NodeId, InMemoryPeer> peers = new TreeMap<>();
    private final List<ClusterCommand> committed = new ArrayList<>();
    private final List<PendingProposal> pending = new ArrayList<>();
    private final ListenerThread listeners = new ListenerThread();
    private final Timer timer;
    private Optional<NodeId> leader = Optional.empty();
    private long term;
    private Duration delay = Duration.ZERO;
    private boolean losesOutcomes;

    /** Creates logs whose deadlines and delays use real time. */
    public InMemoryLogs(Collection<NodeId> nodes) {
        this(
                nodes,
                (delay, task) -> CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS)
                        .execute(task));
    }

    public InMemoryLogs(Collection<NodeId> nodes, Timer timer) {
        this.timer = timer;
        nodes.forEach(node -> peers.put(node, new InMemoryPeer(this, node, listeners)));
    }

    /** Returns the node's log, which is a new object after {@link #restart}. */
    public synchronized ClusterLog log(NodeId node) {
        return peer(node);
    }

    synchronized boolean hasPeer(NodeId node) {
        return peers.containsKey(node);
    }

    /** Returns the leader of the current term, unless there is none or it has crashed. */
    public synchronized Optional<NodeId> leader() {
        return leader;
    }

    /**
     * Makes a node the leader of the next term. Unapplied proposals of the previous leader are discarded.
     *
     * @throws IllegalStateException if the node is down or cannot reach a majority
     */
    public void elect(NodeId node) {
        complete(() -> {
            if (!peer(node).isReachable() || !hasMajority()) {
                throw new IllegalStateException(node + " cannot be elected: " + this);
            }
            term++;
            leader = Optional.of(node);
            shareWithReachable();
        });
    }

    /**
     * Removes the leader of the reachable nodes without electing a new one. An isolated leader still considers itself
     * the leader.
     */
    public void noLeader() {
        complete(() -> {
            leader = Optional.empty();
            shareWithReachable();
        });
    }

    /**
     * Isolates a node, so that it receives and applies nothing more. An isolated leader still considers itself the
     * leader, and its proposals wait. They are applied after {@link #heal}, unless another leader was elected
     * meanwhile.
     */
    public synchronized void isolate(NodeId node) {
        peer(node).isolate();
    }

    /** Makes an isolated node forget its leader, as Raft does after a timeout. */
    public void stepDown(NodeId node) {
        complete(() -> {
            peer(node).updateLeadership(new Leadership(term, Optional.empty(), false));
            if (leader.filter(node::equals).isPresent()) {
                leader = Optional.empty();
            }
        });
    }

    /** Ends all isolation. The nodes catch up, and proposals that were waiting for a majority are applied. */
    public void heal() {
        complete(() -> {
            peers.values().forEach(InMemoryPeer::reconnect);
            shareWithReachable();
        });
    }

    /**
     * Makes the node's log fail permanently, so that it is unhealthy and has no leader. {@link #restart} creates a new
     * log.
     */
    public void crash(NodeId node) {
        complete(() -> end(peer(node), "the log of " + node + " has crashed"));
    }

    /**
     * Creates a new log for the node, which catches up as soon as it reaches the others. An isolated node stays
     * isolated.
     */
    public void restart(NodeId node) {
        complete(() -> {
            InMemoryPeer former = peer(node);
            end(former, "the log of " + node + " was restarted");
            InMemoryPeer next = new InMemoryPeer(this, node, listeners);
            if (former.isIsolated()) {
                next.isolate();
            }
            peers.put(node, next);
            shareWithReachable();
        });
    }

    /**
     * Makes all further proposals return {@link ProposalOutcome.Unknown}, although their commands are still applied.
     */
    public synchronized void loseOutcomes() {
        losesOutcomes = true;
    }

    /** Reverts {@link #loseOutcomes}. */
    public synchronized void deliverOutcomes() {
        losesOutcomes = false;
    }

    /** Sets the delay between a proposal and its application. With zero, commands are applied immediately. */
    public synchronized void delay(Duration between) {
        delay = between;
    }

    @Override
    public void close() {
        complete(() -> peers.values().forEach(peer -> end(peer, "closed")));
        listeners.close();
    }

    @Override
    public synchronized String toString() {
        return "term " + term + ", leader " + leader.map(NodeId::name).orElse("(none)") + ", " + committed.size()
                + " commands, " + pending.size() + " pending; " + peers.values();
    }

    CompletableFuture<ProposalOutcome> propose(InMemoryPeer peer, ClusterCommand command, Duration deadline) {
        PendingProposal proposal;
        Duration wait;
        synchronized (this) {
            if (!peer.leadership().isSelfReady()) {
                return CompletableFuture.completedFuture(
                        new ProposalOutcome.NotLeader(peer.leadership().leader()));
            }
            proposal = new PendingProposal(peer, peer.leadership().term(), command);
            pending.add(proposal);
            wait = delay;
        }
        if (wait.isZero()) {
            complete(proposal::arrive);
        } else {
            timer.after(wait, () -> complete(proposal::arrive));
        }
        if (!proposal.outcome().isDone()) {
            timer.after(deadline, () -> proposal.answer(new ProposalOutcome.Unknown("no outcome within " + deadline)));
        }
        return proposal.outcome();
    }

    boolean transfer(InMemoryPeer from, NodeId to) {
        boolean[] moved = {false};
        complete(() -> {
            InMemoryPeer target = peers.get(to);
            if (leads(from, from.leadership().term()) && hasMajority() && target != null && target.isReachable()) {
                term++;
                leader = Optional.of(to);
                shareWithReachable();
                moved[0] = true;
            }
        });
        return moved[0];
    }

    void closed(InMemoryPeer peer) {
        complete(() -> end(peer, "closed"));
    }

    /**
     * Makes a change and decides pending proposals under the lock, and then completes their futures without the lock.
     */
    private void complete(Runnable change) {
        List<Runnable> answers = new ArrayList<>();
        synchronized (this) {
            change.run();
            settle(answers);
        }
        answers.forEach(Runnable::run);
    }

    private void settle(List<Runnable> answers) {
        for (Iterator<PendingProposal> each = pending.iterator(); each.hasNext(); ) {
            PendingProposal proposal = each.next();
            if (!leads(proposal.peer(), proposal.term())) {
                if (term > proposal.term()
                        || leader.isEmpty()
                        || proposal.peer().isDead()) {
                    each.remove();
                    answers.add(() -> proposal.answer(new ProposalOutcome.Unknown("leadership was lost")));
                }
            } else if (proposal.hasArrived() && hasMajority()) {
                each.remove();
                ProposalOutcome outcome = commit(proposal);
                answers.add(() -> proposal.answer(outcome));
            }
        }
    }

    private ProposalOutcome commit(PendingProposal proposal) {
        committed.add(proposal.command());
        peers.values().forEach(peer -> peer.catchUp(committed));
        return losesOutcomes
                ? new ProposalOutcome.Unknown("the outcome was lost")
                : proposal.peer().lastOutcome();
    }

    private boolean leads(InMemoryPeer peer, long inTerm) {
        return peer.isReachable()
                && term == inTerm
                && leader.filter(peer.id()::equals).isPresent();
    }

    private boolean hasMajority() {
        return peers.values().stream().filter(InMemoryPeer::isReachable).count() * 2 > peers.size();
    }

    private void shareWithReachable() {
        for (InMemoryPeer peer : peers.values()) {
            if (peer.isReachable()) {
                peer.catchUp(committed);
                peer.updateLeadership(new Leadership(
                        term, leader, leader.filter(peer.id()::equals).isPresent()));
            }
        }
    }

    private void end(InMemoryPeer peer, String reason) {
        peer.die(reason);
        if (leader.filter(peer.id()::equals).isPresent() && peers.get(peer.id()) == peer) {
            leader = Optional.empty();
            shareWithReachable();
        }
    }

    private InMemoryPeer peer(NodeId node) {
        InMemoryPeer peer = peers.get(node);
        if (peer == null) {
            throw new IllegalArgumentException(node + " has no log here; there are " + peers.keySet());
        }
        return peer;
    }
}
