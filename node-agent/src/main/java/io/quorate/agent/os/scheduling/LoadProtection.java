package io.quorate.agent.os.scheduling;

import io.quorate.agent.os.NormalPriority;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.SchedulingClass;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the allowed protection methods. The agent prefers a control group, then a real-time priority, then a lower priority for
 * PostgreSQL. The guards get a real-time priority wherever that is permitted, because it also protects them from processes outside the
 * delegated group.
 *
 * <p>No failure here stops the agent. What counts is the result, which {@link #assess} reads from the kernel.
 */
public final class LoadProtection {
    private static final Logger LOG = LoggerFactory.getLogger(LoadProtection.class);
    private static final long SELF = ProcessHandle.current().pid();

    private final ControlGroups groups;
    private final Optional<DelegatedGroups> delegated;
    private final boolean mayUseRealTime;
    private final boolean lowersServer;

    private LoadProtection(
            ControlGroups groups, Optional<DelegatedGroups> delegated, boolean mayUseRealTime, boolean lowersServer) {
        this.groups = groups;
        this.delegated = delegated;
        this.mayUseRealTime = mayUseRealTime;
        this.lowersServer = lowersServer;
    }

    /**
     * Prepares the protection. Call it before the agent starts PostgreSQL or a guard.
     *
     * @throws IOException if the mount table cannot be read
     */
    public static LoadProtection establish(Set<ProtectionMethod> allowed) throws IOException, InterruptedException {
        ControlGroups groups = ControlGroups.read(Path.of("/proc"));
        Optional<DelegatedGroups> delegated =
                allowed.contains(ProtectionMethod.CGROUP) ? createGroups(groups) : Optional.empty();
        boolean hasCpuGroup =
                delegated.isPresent() && groups.schedulingGroupOf(SELF).equals(groups.directoryOf(SELF));
        boolean mayUseRealTime = allowed.contains(ProtectionMethod.REALTIME) && isRealTimePermitted();
        boolean isRealTime = !hasCpuGroup && mayUseRealTime && makeAgentRealTime();
        boolean lowersServer = !hasCpuGroup && !isRealTime && allowed.contains(ProtectionMethod.NICE);
        return new LoadProtection(groups, delegated, mayUseRealTime, lowersServer);
    }

    private static Optional<DelegatedGroups> createGroups(ControlGroups groups) {
        try {
            Path own = groups.directoryOf(SELF).orElseThrow(() -> new IOException("no control group is mounted"));
            DelegatedGroups delegated = new DelegatedGroups(own, groups.isUnified());
            delegated.create(pid ->
                    ProcessStatus.of(pid).filter(ProcessStatus::isPostgres).isPresent());
            return Optional.of(delegated);
        } catch (IOException | UncheckedIOException e) {
            LOG.atInfo().log("could not create a separate control group for PostgreSQL: {}", FailureText.of(e));
            return Optional.empty();
        }
    }

    private static boolean isRealTimePermitted() throws InterruptedException {
        try {
            PriorityCommands.requireRealTime();
            return true;
        } catch (IOException e) {
            LOG.atInfo().log("a real-time priority is not available: {}", FailureText.of(e));
            return false;
        }
    }

    private static boolean makeAgentRealTime() throws InterruptedException {
        try {
            PriorityCommands.makeAgentRealTime();
            return true;
        } catch (IOException e) {
            LOG.atWarn().log("could not give the agent a real-time priority: {}", FailureText.of(e));
            return false;
        }
    }

    /** Returns the command prefix for PostgreSQL and for programs that cause load, so that they inherit no protection from the agent. */
    public List<String> workloadPrefix() {
        List<String> prefix = new ArrayList<>(mayUseRealTime ? NormalPriority.reset() : NormalPriority.prefix());
        delegated.ifPresent(created -> prefix.addAll(PriorityCommands.enter(created.serverGroup())));
        if (lowersServer) {
            prefix.addAll(PriorityCommands.lowestPriority());
        }
        return prefix;
    }

    /** Returns the command prefix for a guard; it is empty unless the guards get a real-time priority. */
    public List<String> guardPrefix() {
        return mayUseRealTime ? PriorityCommands.realTimeGuard() : List.of();
    }

    /**
     * Extends the protection to a server that an operator or an earlier agent has started, or that was moved to another control group. The
     * postmaster comes first, so that sessions which it starts meanwhile inherit the change.
     */
    public void adopt(long postmaster) throws IOException, InterruptedException {
        if (delegated.isPresent()
                && !groups.directoryOf(postmaster).equals(delegated.map(DelegatedGroups::serverGroup))) {
            moveServer(delegated.get(), postmaster);
        }
        if (lowersServer && !isAgentProtectedFrom(postmaster)) {
            PriorityCommands.lowerPriority(List.of(postmaster));
            PriorityCommands.lowerPriority(ProcessStatus.childrenOf(postmaster));
        }
        if (mayUseRealTime && !isAgentProtectedFrom(postmaster)) {
            var _ = makeAgentRealTime();
        }
    }

    /**
     * Moves the server's processes into the server's group, and only logs a failure. The unified hierarchy refuses to
     * take a process out of a group that is not delegated, such as that of a login session.
     */
    private static void moveServer(DelegatedGroups target, long postmaster) {
        try {
            target.adopt(postmaster);
            for (long child : ProcessStatus.childrenOf(postmaster)) {
                target.adopt(child);
            }
        } catch (IOException e) {
            LOG.atInfo().log("PostgreSQL stays in the control group in which it was started: {}", FailureText.of(e));
        }
    }

    /**
     * Determines how each of the processes is protected from the sessions of a postmaster, which inherit its priority
     * and control group.
     *
     * @throws IOException if one of the processes or the postmaster has exited
     */
    public List<Protection> assess(List<Long> pids, long postmaster) throws IOException {
        Placement server = placementOf(postmaster);
        List<Protection> protections = new ArrayList<>();
        for (long pid : pids) {
            protections.add(placementOf(pid).against(server));
        }
        return protections;
    }

    private boolean isAgentProtectedFrom(long postmaster) throws IOException {
        return placementOf(SELF).against(placementOf(postmaster)).method().isPresent();
    }

    /**
     * Reads the control group and scheduling class of the process. The kernel shows an exiting process in the root
     * group. Reading the scheduling class fails for such a process, so it must come last.
     */
    private Placement placementOf(long pid) throws IOException {
        Optional<Path> group = groups.schedulingGroupOf(pid);
        return new Placement(SchedulingClass.of(pid), group);
    }
}
