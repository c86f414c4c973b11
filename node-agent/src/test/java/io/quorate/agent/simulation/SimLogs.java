package io.quorate.agent.simulation;

import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.LogsUnderTest;
import io.quorate.consensus.model.NodeId;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/**
 * Adapts the simulated Raft log to tests that wait in real time. A thread advances the simulated time faster than real
 * time, and executes the test's calls between two events.
 */
public final class SimLogs implements LogsUnderTest {
    private static final long SPEEDUP = 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Events events = new Events();
    private final Dice dice = new Dice(1);
    private final Network network = new Network(events, dice.split());
    private final RaftGroup group = new RaftGroup(events, network, dice.split(), Parts.REAL);
    private final Map<NodeId, SimProcess> processes = new TreeMap<>();
    private final Map<NodeId, RaftMember> members = new TreeMap<>();
    private final Map<NodeId, ClusterLog> logs = new TreeMap<>();
    private final BlockingQueue<Runnable> pendingCalls = new LinkedBlockingQueue<>();
    private final Thread thread = new Thread(this::run, "simulated-time");
    private volatile boolean isOver;

    SimLogs(List<NodeId> nodes) {
        for (NodeId node : nodes) {
            members.put(
                    node,
                    group.join(
                            node,
                            () -> Optional.ofNullable(processes.get(node))
                                    .filter(SimProcess::isRunning)
                                    .isPresent()));
            start(node);
        }
        thread.setDaemon(true);
        thread.start();
    }

    private void start(NodeId node) {
        SimProcess process = new SimProcess(events);
        processes.put(node, process);
        RaftMember member = Optional.ofNullable(members.get(node)).orElseThrow();
        AgentLog log = new AgentLog(member, network, process, () -> {}, dice.split());
        member.onChange(() -> process.after(dice.millis(0, 2), log::notifyListeners));
        logs.put(node, (ClusterLog) Proxy.newProxyInstance(
                ClusterLog.class.getClassLoader(),
                new Class<?>[] {ClusterLog.class},
                (proxy, method, arguments) -> runBetweenEvents(() -> call(log, method, arguments))));
    }

    private static Object call(ClusterLog log, Method method, Object... arguments) {
        try {
            return method.invoke(log, arguments);
        } catch (IllegalAccessException | InvocationTargetException e) {
            throw new LinkageError(method + " failed", e);
        }
    }

    private void run() {
        long begun = System.nanoTime();
        try {
            while (!isOver) {
                boolean isAhead = events.now() > (System.nanoTime() - begun) * SPEEDUP;
                Runnable next = isAhead ? pendingCalls.poll(1, TimeUnit.MILLISECONDS) : pendingCalls.poll();
                if (next != null) {
                    next.run();
                } else if (!isAhead) {
                    var _ = events.next(Long.MAX_VALUE);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Executes a call between two events, or immediately if the caller is itself an event. */
    private <T> T runBetweenEvents(Supplier<T> task) {
        if (Thread.currentThread() == thread) {
            return task.get();
        }
        CompletableFuture<T> answer = new CompletableFuture<>();
        pendingCalls.add(() -> answer.completeAsync(task, Runnable::run));
        try {
            return answer.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            throw new AssertionError("the simulated time has stopped: " + thread.isAlive(), e);
        }
    }

    private void between(Runnable change) {
        boolean _ = runBetweenEvents(() -> {
            change.run();
            return true;
        });
    }

    @Override
    public Map<NodeId, ClusterLog> logs() {
        return runBetweenEvents(() -> Map.copyOf(logs));
    }

    @Override
    public NodeId leaderAmong(Collection<NodeId> nodes) {
        return Awaitility.await("one of " + nodes + " leads")
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(5))
                .until(
                        () -> nodes.stream()
                                .filter(node -> log(node).leadership().isSelfReady())
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    @Override
    public void isolate(NodeId node) {
        between(() -> members.keySet().stream()
                .filter(other -> !other.equals(node))
                .forEach(other -> {
                    network.cut(node, other);
                    network.cut(other, node);
                }));
    }

    @Override
    public void heal() {
        between(network::heal);
    }

    @Override
    public void restart(NodeId node) {
        between(() -> {
            Optional.ofNullable(processes.get(node)).ifPresent(SimProcess::die);
            start(node);
        });
    }

    @Override
    public Duration timeout() {
        return TIMEOUT;
    }

    @Override
    public String describe() {
        return runBetweenEvents(() -> group + " " + network);
    }

    @Override
    public void close() {
        isOver = true;
    }
}
