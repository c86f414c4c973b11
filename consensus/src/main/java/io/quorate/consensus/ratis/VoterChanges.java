package io.quorate.consensus.ratis;

import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.transport.HostName;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the voters of the Raft group with the recorded cluster members. The leader adds or removes one voter at a
 * time.
 *
 * <p>A new member is added only once it listens on its Raft port. Ratis would otherwise wait half a minute for it, and
 * could not transfer leadership during that time.
 *
 * <p>A leader starts a new term after it has added a listener, and after an addition has failed. Ratis never marks an
 * added listener as caught up in the same term ({@code LeaderStateImpl.checkStaging}). The next addition would wait for
 * that listener, and a failed addition stops the replication to all peers that are not marked.
 */
final class VoterChanges {
    private static final Logger LOG = LoggerFactory.getLogger(VoterChanges.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(500);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(3);
    /** The timeout for a transfer that an election can replace. No lease is renewed during a transfer. */
    private static final Duration OPTIONAL_TRANSFER_TIMEOUT = Duration.ofSeconds(1);
    /**
     * The timeout for a change of the voters. It is longer than the time that {@link ServerProperties} gives a new
     * voter to catch up.
     */
    private static final Duration DEADLINE = Duration.ofSeconds(40);

    private final RaftNode node;
    private final AtomicBoolean isInProgress = new AtomicBoolean();
    private long lastNanos = System.nanoTime() - INTERVAL.toNanos();

    /** The last term that this leader must end before it makes another change. */
    private volatile long termToEnd = -1;

    VoterChanges(RaftNode node) {
        this.node = node;
    }

    /**
     * Starts a change on the {@code log-voters} thread if the voters differ from the members. This method returns
     * immediately and never throws. Only one thread may call it.
     *
     * @param applied supplies the state; it is read only after this node is known to be the leader and to have applied
     *     all earlier committed entries
     */
    void poll(long nanos, Supplier<AppliedState> applied) {
        if (nanos - lastNanos < INTERVAL.toNanos() || isInProgress.get()) {
            return;
        }
        lastNanos = nanos;
        if (!node.isReadyLeader()) {
            return;
        }
        ClusterState recorded = applied.get().state();
        Set<String> voters = Stream.concat(node.voters().stream(), node.listeners().stream())
                .map(peer -> peer.getId().toString())
                .collect(Collectors.toSet());
        Set<String> members = recorded.members().values().stream()
                .map(member ->
                        RaftNames.peerId(member.id(), member.raftIncarnation()).toString())
                .collect(Collectors.toSet());
        if (!recorded.isBootstrapped() || (voters.equals(members) && !mustEndTerm())) {
            return;
        }
        isInProgress.set(true);
        Thread change = new Thread(() -> change(recorded), "log-voters");
        change.setDaemon(true);
        change.start();
    }

    private void change(ClusterState recorded) {
        List<RaftPeer> voters = node.voters();
        try {
            if (mustEndTerm()) {
                endTerm();
                return;
            }
            List<RaftPeer> members = peers(recorded, true);
            Optional<RaftPeer> leaving =
                    voters.stream().filter(voter -> !members.contains(voter)).findFirst();
            if (leaving.isPresent()) {
                remove(leaving.get(), voters);
                return;
            }

            for (RaftPeer member : members) {
                if (!voters.contains(member) && listens(member)) {
                    List<RaftPeer> more = new ArrayList<>(voters);
                    more.add(member);
                    set(voters, more, node.listeners());
                    return;
                }
            }
            changeListeners(voters, peers(recorded, false));
        } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
            LOG.atWarn()
                    .addKeyValue("voters", voters)
                    .addKeyValue("members", recorded.members().keySet())
                    .log("could not update the Raft voters to match the cluster members, will retry: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            isInProgress.set(false);
        }
    }

    /** Returns the peers in a random order, so that a member that listens but never catches up cannot block the others. */
    private static List<RaftPeer> peers(ClusterState recorded, boolean areVoters) {
        List<RaftPeer> peers = new ArrayList<>(recorded.members().values().stream()
                .filter(member -> member.isVoter() == areVoters)
                .map(RaftNames::peer)
                .toList());
        Collections.shuffle(peers);
        return peers;
    }

    /** Removes the listeners that are no longer members, or else adds one. Listeners count in no majority. */
    private void changeListeners(List<RaftPeer> voters, List<RaftPeer> replicas)
            throws IOException, ExecutionException, InterruptedException, TimeoutException {
        List<RaftPeer> present = node.listeners();
        List<RaftPeer> next = new ArrayList<>(present);
        if (!next.retainAll(replicas)) {
            replicas.stream()
                    .filter(replica -> !present.contains(replica) && listens(replica))
                    .findFirst()
                    .ifPresent(next::add);
        }
        if (!next.equals(present)) {
            set(voters, voters, next);
        }
    }

    /**
     * Removes a voter. If that voter is this leader, it transfers leadership, and the next leader removes it. No voter
     * is removed unless a majority of the remaining voters responds, because neither the change nor any later entry
     * could be committed.
     */
    private void remove(RaftPeer leaving, List<RaftPeer> voters)
            throws IOException, ExecutionException, InterruptedException, TimeoutException {
        List<RaftPeer> others =
                voters.stream().filter(voter -> !voter.equals(leaving)).toList();
        if (!majorityResponds(others)) {
            throw new IOException(
                    "too few of the remaining voters " + others + " respond to continue without " + leaving);
        }
        if (node.isSelf(leaving)) {
            LOG.atInfo().log("this node is no longer a cluster member, transferring Raft leadership");
            handOver(others, TRANSFER_TIMEOUT);
            return;
        }
        set(voters, others, node.listeners());
    }

    /**
     * Returns true if a majority of the given voters responds after this call has started. Earlier responses are
     * ignored, because a voter may have failed since.
     */
    private boolean majorityResponds(List<RaftPeer> others) throws InterruptedException {
        long startNanos = System.nanoTime();
        Duration since;
        do {
            Thread.sleep(PAUSE.toMillis());
            since = Duration.ofNanos(System.nanoTime() - startNanos);
            if (node.reachesMajorityOf(others, since)) {
                return true;
            }
        } while (since.compareTo(RESPONSE_TIMEOUT) < 0);
        return false;
    }

    private boolean mustEndTerm() {
        return node.leadership().term() == termToEnd && node.isReadyLeader();
    }

    /** Prefers a transfer, which interrupts commands for less than an election timeout. A single voter elects itself again. */
    private void endTerm() throws IOException, ExecutionException, InterruptedException, TimeoutException {
        LOG.atInfo().log("starting a new Raft term, so that all members keep receiving the Raft log");
        long startNanos = System.nanoTime();
        if (majorityResponds(node.voters())) {
            List<RaftPeer> responsive =
                    node.responsiveAmong(node.voters(), Duration.ofNanos(System.nanoTime() - startNanos));
            handOver(responsive.stream().limit(1).toList(), OPTIONAL_TRANSFER_TIMEOUT);
        }
        if (mustEndTerm()) {
            node.stepDown().get(DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** Transfers leadership to a specific voter. A leader that merely steps down could be elected again. */
    private void handOver(List<RaftPeer> others, Duration timeout)
            throws IOException, ExecutionException, InterruptedException, TimeoutException {
        for (RaftPeer next : others) {
            RaftClientReply reply = node.transferLeadership(RaftNames.node(next.getId()), timeout)
                    .get(DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
            if (reply.isSuccess()) {
                return;
            }
        }
    }

    private void set(List<RaftPeer> present, List<RaftPeer> next, List<RaftPeer> listeners)
            throws IOException, ExecutionException, InterruptedException, TimeoutException {
        long term = node.leadership().term();
        boolean addsListener = !node.listeners().containsAll(listeners);
        boolean addsVoter = !present.containsAll(next);
        RaftClientReply reply = node.changeVoters(present, next, listeners)
                // An addition can also end after the deadline.
                .whenComplete((outcome, failure) -> {
                    if (addsListener || (addsVoter && (failure != null || !outcome.isSuccess()))) {
                        termToEnd = term;
                    }
                })
                .get(DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
        if (!reply.isSuccess()) {
            throw new IOException(String.valueOf(reply.getException()));
        }
        LOG.atInfo()
                .addKeyValue("before", present)
                .addKeyValue("now", next)
                .addKeyValue("listeners", listeners)
                .log("the voters of the Raft group have changed");
    }

    private static boolean listens(RaftPeer member) {

        try (Socket socket = new Socket()) {
            socket.connect(HostName.socketAddress(member.getAddress()), (int) CONNECT_TIMEOUT.toMillis());
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }
}
