package io.quorate.agent.core.fencing;

import io.quorate.agent.os.LastServer;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.scheduling.LoadProtection;
import io.quorate.agent.os.scheduling.Protection;
import io.quorate.agent.os.scheduling.ProtectionMethod;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks, on the thread {@code load-watch}, how the agent and the guards are protected from the running server and how long
 * fencing that server would take. {@link #report} never waits.
 */
public final class LoadWatch {
    private static final Logger LOG = LoggerFactory.getLogger(LoadWatch.class);

    private final LoadProtection protection;
    private final LastServer server;
    private final Guard guard;
    private final ConnectionLimit connectionLimit;
    private final ServerStopTime stopTime = new ServerStopTime();
    private volatile Optional<LoadReport> report = Optional.empty();

    private long adoptedPostmaster;
    private long limitedPostmaster;
    private int maxConnections;
    private Duration lastMeasuredAt = Duration.ZERO;
    private String lastLogged = "";
    private String lastWarning = "";

    /** Reads the server's {@code max_connections}. */
    @FunctionalInterface
    public interface ConnectionLimit {
        /**
         * Returns the value of {@code max_connections}.
         *
         * @throws IOException if the value cannot be read now
         */
        int read() throws IOException, InterruptedException;
    }

    public LoadWatch(LoadProtection protection, LastServer server, Guard guard, ConnectionLimit connectionLimit) {
        this.connectionLimit = connectionLimit;
        this.protection = protection;
        this.server = server;
        this.guard = guard;
    }

    /** Returns the latest result, or nothing if no server has run since the agent started. */
    public Optional<LoadReport> report() {
        return report;
    }

    /**
     * Updates the load report. The previous result stays in effect if this check fails, and while sessions may outlive
     * their postmaster. Returns true if a server is running and no attempt to protect the agent from it is due.
     */
    public boolean check() throws InterruptedException {
        try {
            guard.replaceOutdated();
            guard.allowSleep();
            Optional<Long> postmaster = server.runningPostmaster();
            if (postmaster.isPresent()) {
                check(postmaster.get());
                return adoptedPostmaster != 0;
            }
        } catch (IOException exited) {
            LOG.atDebug().setCause(exited).log("a process exited while its scheduling priority was read");
        } catch (RuntimeException failed) {
            warn("could not check the protection from PostgreSQL's load: " + failed);
            report = report.map(last -> new LoadReport(Optional.empty(), last.processes(), last.stopTime()));
        }
        return false;
    }

    /** A server that cannot be adopted is still assessed, and is then reported as unprotected. */
    private void adopt(long postmaster) throws InterruptedException {
        adoptedPostmaster = postmaster;
        stopTime.reset();
        try {
            protection.adopt(postmaster);
        } catch (IOException e) {
            warn("could not apply the load protection to postmaster " + postmaster + ": " + FailureText.of(e));
        }
    }

    /**
     * Returns how many processes the estimate allows for. A primary that is partitioned or starved cannot extend its lease any more, and
     * that is when clients open more connections. So where sessions compete with the guards, the connection limit counts.
     */
    private int processesOf(long postmaster, Protection guards) throws InterruptedException {
        int present = ProcessStatus.childrenOf(postmaster).size() + 1;
        if (guards.sessionWeight() == 0) {
            return present;
        }
        if (postmaster != limitedPostmaster) {
            try {
                maxConnections = connectionLimit.read();
                limitedPostmaster = postmaster;
            } catch (IOException e) {
                warn(FailureText.of(e));
            }
        }
        return Math.max(present, maxConnections);
    }

    private void check(long postmaster) throws IOException, InterruptedException {
        if (postmaster != adoptedPostmaster) {
            adopt(postmaster);
        }
        LoadReport next = assess(postmaster);
        if (next.method().isEmpty() && report.flatMap(LoadReport::method).isPresent()) {
            // The protection was lost, for example because an operator moved processes. The next check tries once to
            // restore it.
            adoptedPostmaster = 0;
        }
        report = Optional.of(next);
        log(next.method()
                .map(method -> "the agent is protected from PostgreSQL's load (method \"" + method.word() + "\")")
                .orElse("the agent is not protected from PostgreSQL's load"));
    }

    private LoadReport assess(long postmaster) throws IOException, InterruptedException {
        List<Long> pids = new ArrayList<>(List.of(ProcessHandle.current().pid()));
        pids.addAll(guard.pids());
        List<Protection> protections = protection.assess(pids, postmaster);
        Protection agent = protections.get(0);
        List<Protection> guards = protections.subList(1, protections.size());
        // One guard is enough to fence. Guards that have yet to start inherit the agent's protection.
        Protection best = guards.stream()
                .min(Comparator.comparingDouble(Protection::sessionWeight))
                .orElse(agent);
        guard.delays().stream()
                .sorted(Comparator.comparing(FenceDelay::at))
                .filter(measurement -> measurement.at().compareTo(lastMeasuredAt) > 0)
                .forEachOrdered(this::record);
        int processes = processesOf(postmaster, best);
        int processors = Math.min(Runtime.getRuntime().availableProcessors(), ProcessStatus.processorsOf(postmaster));
        Optional<ProtectionMethod> method =
                agent.method().filter(own -> best.method().isPresent());
        return new LoadReport(method, processes, stopTime.estimate(processes, processors, best.sessionWeight()));
    }

    private void record(FenceDelay measurement) {
        lastMeasuredAt = measurement.at();
        stopTime.measured(measurement.delay());
    }

    private void warn(String message) {
        if (!message.equals(lastWarning)) {
            lastWarning = message;
            LOG.atWarn().log(message);
        }
    }

    private void log(String message) {
        if (!message.equals(lastLogged)) {
            lastLogged = message;
            LOG.atInfo().log(message);
        }
    }
}
