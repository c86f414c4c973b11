package io.quorate.agent.routing;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.common.EventCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.PoolReport;
import io.quorate.proto.v1.PrimaryNews;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pools whose followers are connected to this agent. Thread-safe, and without a thread: news leave when the loop has said something, so
 * a loop that stands still tells nothing.
 */
public final class Pools {
    private static final Logger LOG = LoggerFactory.getLogger(Pools.class);

    private static final int MOST_FOLLOWERS = 1000;
    private static final Duration AGAIN = Duration.ofSeconds(1);
    /** A follower answers all news; its host may be lost. */
    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(5);

    private static final long LOOK_MS = 20;

    private final Supplier<ClusterState> state;
    private final Supplier<Map<NodeId, SeenStatus>> others;
    private final Journal journal;
    private final LongSupplier nanoTime;
    private final List<Follower> followers = new ArrayList<>();
    private Optional<NodeStatus> own = Optional.empty();
    private PrimaryNews last = PrimaryNews.getDefaultInstance();
    private long lastAt;
    private long pauseFor;
    private boolean isClosed;

    /**
     * @param state as this node has applied it
     * @param others what the other nodes said
     * @param journal told of pools that a switchover went on without
     */
    public Pools(
            Supplier<ClusterState> state,
            Supplier<Map<NodeId, SeenStatus>> others,
            Journal journal,
            LongSupplier nanoTime) {
        this.state = state;
        this.others = others;
        this.journal = journal;
        this.nanoTime = nanoTime;
    }

    /** Takes what the loop says of this node, in each of its turns. Never blocks. */
    public synchronized void see(NodeStatus status) {
        own = Optional.of(status);
        // A switchover may be called off when the server has stopped. Only a status from after the operation is sure to
        // know that.
        if (pauseFor != 0 && !isPending(pauseFor) && status.operation().isEmpty()) {
            pauseFor = 0;
        }
        tell();
    }

    /**
     * Has all pools paused, and waits for each as long as its follower has asked for. It ends sooner when clients cannot write here any more,
     * so that no failover waits, and when the thread is interrupted. The pools go on when this switchover has ended, however.
     *
     * @param phase told for whom it waits
     * @return whether there was a pool
     */
    public boolean pause(long switchover, Consumer<String> phase) {
        long start = nanoTime.getAsLong();
        String names = askToPause(switchover);
        if (names.isEmpty()) {
            return false;
        }
        phase.accept("switchover: pausing the " + names);
        try {
            awaitAnswers(switchover, start).forEach(this::note);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return true;
    }

    /** The agent is about to end, and to send its followers away. Whoever waits for them is interrupted: their leaving is no answer. */
    public synchronized void close() {
        isClosed = true;
        notifyAll();
    }

    /** For people; empty when nobody was asked. */
    private synchronized String askToPause(long switchover) {
        pauseFor = switchover;
        tell();
        List<String> names = names();
        return names.isEmpty() ? "" : (names.size() == 1 ? "pool of " : "pools of ") + String.join(", ", names);
    }

    /** Of those who follow, for people. */
    synchronized List<String> names() {
        return followers.stream().map(Follower::name).distinct().toList();
    }

    private synchronized List<String> awaitAnswers(long switchover, long start) throws InterruptedException {
        while (!isClosed && goesOn(switchover) && isAnybodyAwaited(switchover, start)) {
            wait(LOOK_MS);
        }
        if (isClosed) {
            throw new InterruptedException("the agent ends");
        }
        if (!goesOn(switchover)) {
            // No pool has had its time, so none is to blame.
            return List.of();
        }
        return followers.stream()
                .flatMap(follower -> follower
                        .trouble(switchover)
                        .map(why -> "waits no longer for the pool of " + follower.name() + ": " + why)
                        .stream())
                .distinct()
                .toList();
    }

    private boolean goesOn(long switchover) {
        return isPending(switchover) && own.filter(NodeStatus::takesWrites).isPresent();
    }

    private boolean isAnybodyAwaited(long switchover, long start) {
        Duration waited = Duration.ofNanos(nanoTime.getAsLong() - start);
        return followers.stream()
                .anyMatch(follower -> !follower.hasAnswered(switchover) && waited.compareTo(follower.drain()) < 0);
    }

    private void note(String what) {
        LOG.atWarn().addKeyValue("operation", "switchover").log(what);
        journal.note(Note.of(state.get().lastEpoch(), EventCode.POOL_NOT_PAUSED, what));
    }

    private boolean isPending(long switchover) {
        return state.get()
                .switchover()
                .filter(pending -> pending.id() == switchover)
                .isPresent();
    }

    synchronized Follower join(ServerCallStreamObserver<PrimaryNews> call) {
        Follower follower = new Follower(call, nanoTime.getAsLong());
        if (followers.size() < MOST_FOLLOWERS) {
            followers.add(follower);
        } else {
            follower.end(Status.RESOURCE_EXHAUSTED.withDescription(
                    "this agent has " + MOST_FOLLOWERS + " followers, and takes no more"));
        }
        return follower;
    }

    synchronized void hear(Follower follower, PoolReport report) {
        follower.hear(report, nanoTime.getAsLong());
        notifyAll();
    }

    /** @return whether its call was still open */
    synchronized boolean leave(Follower follower) {
        notifyAll();
        return followers.remove(follower);
    }

    private void tell() {
        if (followers.isEmpty() || own.isEmpty()) {
            return;
        }
        long now = nanoTime.getAsLong();
        PrimaryNews news = News.of(own.get(), others.get(), state.get(), pauseFor).toBuilder()
                .setSequence(last.getSequence())
                .build();
        if (!news.equals(last) || now - lastAt >= AGAIN.toNanos()) {
            last = news.toBuilder().setSequence(last.getSequence() + 1).build();
            lastAt = now;
        }
        for (Follower follower : List.copyOf(followers)) {
            if (follower.silence(now).compareTo(LONGEST_SILENCE) > 0) {
                followers.remove(follower);
                follower.end(Status.UNAVAILABLE.withDescription(
                        "the agent has heard nothing of this follower for " + LONGEST_SILENCE.toSeconds() + " s"));
            } else {
                follower.tell(last);
            }
        }
    }
}
