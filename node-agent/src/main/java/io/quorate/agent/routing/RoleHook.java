package io.quorate.agent.routing;

import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.NormalPriority;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.common.EventCode;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls one program for each change of the role, one call at a time, on the thread {@code role-hook}. What changes during a call is told by one
 * call after it, with the latest role: nothing queues. Thread-safe.
 */
public final class RoleHook implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RoleHook.class);

    private static final Duration LONGEST_END = Duration.ofMillis(500);
    private static final int LAST_WORDS = 300;

    private final Path program;
    private final Duration timeout;
    private final String cluster;
    private final NodeId node;
    private final Journal journal;
    private final Thread thread = DaemonThreads.create("role-hook", this::work);
    private Standing wanted = new Standing(HookRole.UNKNOWN, Epoch.NONE);
    private Standing told = wanted;
    private boolean isStopped;

    private RoleHook(Path program, Duration timeout, String cluster, NodeId node, Journal journal) {
        this.program = program;
        this.timeout = timeout;
        this.cluster = cluster;
        this.node = node;
        this.journal = journal;
    }

    /**
     * @param timeout of one call; then the program is killed with what it has started
     * @param journal told of calls that fail
     */
    public static RoleHook start(Path program, Duration timeout, String cluster, NodeId node, Journal journal) {
        RoleHook hook = new RoleHook(program, timeout, cluster, node, journal);
        hook.thread.start();
        return hook;
    }

    /** Takes what the loop says of this node. Never blocks. */
    public synchronized void see(NodeStatus status, Epoch epoch) {
        HookRole role = wanted.role().after(status);
        boolean isPrimaryAnew = status.takesWrites() && !epoch.equals(wanted.epoch());
        if (!isStopped && (role != wanted.role() || isPrimaryAnew)) {
            wanted = new Standing(role, epoch);
            notifyAll();
        }
    }

    /** The node's server has stopped for good: waits, at most so long, until the program has been told. */
    public synchronized void awaitLastCall(Epoch epoch, Duration limit) throws InterruptedException {
        isStopped = true;
        wanted = new Standing(HookRole.NONE, epoch);
        notifyAll();
        long end = System.nanoTime() + limit.toNanos();
        while (wanted.isNewsAfter(told) && end - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
        }
    }

    private void work() {
        try {
            while (true) {
                Change change = awaitChange();
                call(change);
                done(change);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized Change awaitChange() throws InterruptedException {
        while (!wanted.isNewsAfter(told)) {
            wait();
        }
        return new Change(told.role(), wanted);
    }

    private synchronized void done(Change change) {
        told = change.now();
        notifyAll();
    }

    private void call(Change change) throws InterruptedException {
        Optional<String> failure = run(change);
        String role = change.now().role().word();
        (failure.isEmpty() ? LOG.atInfo() : LOG.atWarn())
                .addKeyValue("node", node)
                .addKeyValue("epoch", change.now().epoch())
                .addKeyValue("role", role)
                .addKeyValue("program", program)
                .log(failure.map(why -> "the hook " + why).orElse("the hook has run"));
        // What a program prints stays on its node: every viewer can read the cluster's events.
        failure.ifPresent(why -> journal.note(Note.of(
                change.now().epoch(),
                EventCode.HOOK_FAILED,
                "its hook for the role " + role + " has failed: see its agent's log")));
    }

    /** How it failed; empty when it did not. */
    private Optional<String> run(Change change) throws InterruptedException {
        // timeout(1) keeps the deadline where this agent is killed meanwhile.
        List<String> command = List.of(
                "timeout",
                "-s",
                "KILL",
                String.valueOf(timeout.toSeconds() + 2),
                program.toString(),
                change.now().role().word(),
                change.before().word(),
                cluster,
                node.name(),
                String.valueOf(change.now().epoch().number()));
        try {
            List<String> unprivileged = Stream.concat(NormalPriority.prefix().stream(), command.stream())
                    .toList();
            ProgramRun run = new Programs().run(unprivileged, Map.of(), timeout);
            String output = run.output().strip().replaceAll("\\p{Cntrl}+", " ");
            String lastWords = output.substring(Math.max(0, output.length() - LAST_WORDS));
            return run.isSuccess()
                    ? Optional.empty()
                    : Optional.of(new ProgramRun(run.exitCode(), lastWords, run.isTimedOut(), true).summary());
        } catch (IOException | UncheckedIOException e) {
            return Optional.of("could not be started: " + e.getMessage());
        }
    }

    /** Kills a call that is under way: the next agent begins with one of its own. */
    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join(LONGEST_END.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private record Standing(HookRole role, Epoch epoch) {
        /** Between two primacies of one node another may have had the address that the program moves. */
        boolean isNewsAfter(Standing before) {
            return role != before.role || (role == HookRole.PRIMARY && !epoch.equals(before.epoch));
        }
    }

    private record Change(HookRole before, Standing now) {}
}
