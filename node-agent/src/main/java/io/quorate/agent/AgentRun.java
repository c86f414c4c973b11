package io.quorate.agent;

import io.quorate.agent.app.bootstrap.BootstrapProcess;
import io.quorate.agent.app.bootstrap.BootstrapResult;
import io.quorate.agent.app.bootstrap.BootstrapTiming;
import io.quorate.agent.app.bootstrap.JoinRefusal;
import io.quorate.agent.app.bootstrap.RaftRepair;
import io.quorate.agent.app.bootstrap.WaitLogThrottle;
import io.quorate.agent.app.node.DetachedNode;
import io.quorate.agent.app.node.LocalServer;
import io.quorate.agent.app.node.LocalServers;
import io.quorate.agent.app.node.NodeShutdown;
import io.quorate.agent.app.node.StateCheck;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigSource;
import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.server.LocalSocket;
import io.quorate.agent.core.server.WalSteps;
import io.quorate.agent.feature.health.RaftSpace;
import io.quorate.agent.network.rpc.ListenException;
import io.quorate.agent.network.transport.LocalTransport;
import io.quorate.agent.os.RunningTime;
import io.quorate.agent.os.scheduling.ProtectionMethod;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.service.AgentShutdown;
import io.quorate.agent.service.NodeStopRequest;
import io.quorate.agent.service.ShippedLibraries;
import io.quorate.agent.service.SocketLink;
import io.quorate.agent.service.SystemdNotifier;
import io.quorate.consensus.ratis.LogCondition;
import io.quorate.consensus.ratis.LogStartException;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Controls one run of the agent process. It bootstraps or rejoins the cluster, runs the agent until it is stopped or
 * must exit, and reports the reason.
 */
public final class AgentRun {
    /**
     * The start timeout that is announced to systemd. It is longer than any normal start; a start that hangs is
     * reported in the agent log.
     */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(2);
    private static final String SERVER_STILL_RUNNING =
            "could not kill PostgreSQL on this node, which has left its Raft group: stop the server manually";

    private final ConfigSource source;
    private final PrintStream messages;
    private final SystemdNotifier notices;
    private final AgentShutdown end = new AgentShutdown();

    /**
     * Creates a run of the agent.
     *
     * @param messages the stream for messages to the operator
     */
    AgentRun(ConfigSource source, PrintStream messages, SystemdNotifier notices) {
        this.source = source;
        this.messages = messages;
        this.notices = notices;
    }

    /**
     * Runs the agent and blocks until it has stopped. Call this method only once.
     *
     * @param bootstrapTimeout how long the first start waits for the other nodes; empty to wait indefinitely
     */
    AgentExit run(boolean isBootstrap, Optional<Duration> bootstrapTimeout) {
        end.installShutdownHook();
        RunningTime.start();
        AgentExit exit = AgentExit.DEFECT;
        try (end) {
            exit = runExclusively(source.atStart().config(), isBootstrap, bootstrapTimeout);
        } catch (IOException e) {
            exit = cannotRun(e);
        } catch (InterruptedException ended) {
            exit = AgentExit.OK;
        } finally {
            end.finished(exit);
        }
        return exit;
    }

    private AgentExit runExclusively(AgentConfig config, boolean isBootstrap, Optional<Duration> bootstrapTimeout)
            throws IOException, InterruptedException {
        if (config.postgres().isPresent() && !Files.isReadable(ShippedLibraries.guardScript())) {
            return refuse(
                    AgentExit.PRECONDITION,
                    "guard script \"" + ShippedLibraries.guardScript()
                            + "\" is missing, and a node cannot hold the lease without a guard:"
                            + " start the agent with bin/quorate-agent from the distribution");
        }
        notices.starting(START_TIMEOUT);
        Optional<String> noSpace = RaftSpace.prepareStart(config);
        if (!end.begin(config.directories().state())) {
            return refuse(
                    AgentExit.PRECONDITION,
                    "another agent is already running for node " + config.node()
                            + ", or 'quorate-agent stop' is stopping the processes that an agent left behind");
        }
        Optional<StateCheck.Damage> damage = StateCheck.run(config);
        if (damage.isPresent()) {
            return damage.get().needsFence() && !StateCheck.fence(config)
                    ? refuse(
                            AgentExit.FENCED,
                            SERVER_STILL_RUNNING + "; " + damage.get().message())
                    : refuse(AgentExit.NOT_FOUNDED, damage.get().message());
        }
        DetachedNode detached = new DetachedNode(config, this::printMessage);
        Optional<AgentExit> before = detached.finish();
        if (before.isPresent()) {
            return before.get();
        }
        if (noSpace.isPresent()) {
            return refuse(AgentExit.PRECONDITION, noSpace.get());
        }
        Optional<SocketLink> link = linkSocket(config);
        AgentExit exit;
        try {
            exit = runUntilEnd(config, isBootstrap, bootstrapTimeout);
        } finally {
            link.ifPresent(SocketLink::close);
        }
        Optional<NodeStopRequest> order = end.order();
        return order.isPresent()
                ? stopNode(config, order.get())
                : detached.finish().orElse(exit);
    }

    private static Optional<SocketLink> linkSocket(AgentConfig config) {
        LocalSocket socket = new LocalSocket(config.directories().postgres());
        return config.postgres()
                .flatMap(server -> SocketLink.start(socket.file(server.listen().port()), System.getenv()));
    }

    private AgentExit runUntilEnd(AgentConfig config, boolean isBootstrap, Optional<Duration> bootstrapTimeout)
            throws IOException {
        Set<ProtectionMethod> protection;
        try {
            protection = ProtectionMethod.allowedBy(System.getenv());
        } catch (IllegalArgumentException invalid) {
            return refuse(AgentExit.CONFIGURATION, String.valueOf(invalid.getMessage()));
        }
        try {
            LocalServer local = LocalServers.forAgent(config, ShippedLibraries.guardScript(), protection);
            local.startEarlyChecks();

            boolean mayBootstrap = BootstrapProcess.mayBootstrap(config, isBootstrap);
            LocalTransport transport = LocalTransport.of(config, mayBootstrap);
            BootstrapProcess process = new BootstrapProcess(
                    config,
                    BootstrapTiming.DEFAULT.withDeadline(bootstrapTimeout),
                    this::waitForOtherNodes,
                    transport.connections());
            AfterBootstrap next = new AfterBootstrap(local, transport);
            AgentExit exit;
            do {
                Optional<AgentExit> refused = next.repairLog();
                exit = refused.isPresent()
                        ? refused.get()
                        : process.run(isBootstrap).accept(next);
            } while (next.hasFoundDamage);
            return exit;
        } catch (IdentityException e) {
            return refuse(AgentExit.PRECONDITION, String.valueOf(e.getMessage()));
        } catch (UncheckedIOException e) {
            return cannotRun(e);
        } catch (InterruptedException ended) {
            // The next start continues the bootstrap.
            return AgentExit.OK;
        }
    }

    /**
     * Reports readiness to systemd and then sleeps. The other nodes may start hours later, and the command that starts
     * the service must not wait for them.
     */
    private void waitForOtherNodes(Duration pause) throws InterruptedException {
        notices.status("waiting for the other nodes");
        notices.ready();
        end.sleep(pause);
    }

    private AgentExit cannotRun(Exception e) {
        return refuse(AgentExit.PRECONDITION, "could not run the agent on this machine: " + e.getMessage());
    }

    private AgentExit refuse(AgentExit exit, String message) {
        printMessage(message);
        return exit;
    }

    private void printMessage(String message) {
        messages.println("quorate-agent: " + message);
    }

    /**
     * Stops the node's remaining processes after the agent has closed. At this point PostgreSQL is down, or the agent
     * never managed it.
     */
    private AgentExit stopNode(AgentConfig config, NodeStopRequest order) throws IOException, InterruptedException {
        Optional<AgentExit> detached = new DetachedNode(config, order::report).finish();
        if (detached.isPresent()) {
            if (detached.get() == AgentExit.PRECONDITION) {
                order.failed("the data directory has not been fully detached yet: run 'quorate-agent stop' again");
            } else {
                order.done();
            }
            return detached.get();
        }
        Optional<String> failure =
                new NodeShutdown(config, ShippedLibraries.guardScript(), order::report).run(order.limit());
        if (failure.isPresent()) {
            order.failed(failure.get());
            return AgentExit.FENCED;
        }
        order.done();
        return AgentExit.STOPPED;
    }

    private final class AfterBootstrap implements BootstrapResult.Handler<AgentExit> {
        private final LocalServer local;
        private final LocalTransport transport;
        private boolean hasFoundDamage;

        AfterBootstrap(LocalServer local, LocalTransport transport) {
            this.transport = transport;
            this.local = local;
        }

        @Override
        public AgentExit proceed(BootstrapResult.Proceed bootstrap) {
            if (bootstrap.isMovingToRecoveredGroup() && !fence()) {
                return refuse(AgentExit.FENCED, SERVER_STILL_RUNNING);
            }
            try {
                return untilEnded(bootstrap);
            } catch (LogStartException e) {
                hasFoundDamage = e.needsRepair() && beginRepair();
                return refuse(AgentExit.PRECONDITION, String.valueOf(e.getMessage()));
            } catch (ListenException e) {
                return refuse(AgentExit.PRECONDITION, String.valueOf(e.getMessage()));
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
                return AgentExit.OK;
            }
        }

        private boolean beginRepair() {
            try {
                Optional<RaftRepair> repair = RaftRepair.of(source.atStart().config());
                if (repair.isPresent()) {
                    repair.get().begin();
                }
                return repair.isPresent();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Blocks until no repair of the Raft log is pending, or returns the exit code if it needs an operator. */
        Optional<AgentExit> repairLog() throws IOException, InterruptedException {
            hasFoundDamage = false;
            WaitLogThrottle reminder = new WaitLogThrottle(System::nanoTime);
            for (boolean isFenced = false; ; isFenced = true) {
                AgentConfig config = source.atStart().config();
                Optional<RaftRepair> repair;
                try {
                    repair = RaftRepair.of(config);
                } catch (IOException e) {
                    return Optional.of(refused(BootstrapProcess.unreadable(config, e)));
                }
                if (repair.isEmpty() || repair.get().condition() == LogCondition.INTACT) {
                    return Optional.empty();
                }
                if (!isFenced && !fence()) {
                    return Optional.of(refuse(AgentExit.FENCED, SERVER_STILL_RUNNING));
                }
                try {
                    repair.get()
                            .finish(
                                    transport.connections(),
                                    local.server()
                                            .walSteps()
                                            .flatMap(WalSteps::flushed)
                                            .flatMap(FlushedWal::acknowledged));
                } catch (JoinRefusal refusal) {
                    String message = String.valueOf(refusal.getMessage());
                    if (!refusal.isTransient()) {
                        return Optional.of(refuse(AgentExit.NOT_FOUNDED, message));
                    }
                    if (reminder.isDue(List.of(message))) {
                        printMessage(message);
                    }
                    waitForOtherNodes(Duration.ofSeconds(1));
                }
            }
        }

        /**
         * Kills and fences PostgreSQL, even while the cluster is paused and the guard has no deadline. Returns true if
         * no PostgreSQL process remains.
         */
        private boolean fence() {
            return local.isWitness()
                    || (local.fence().getAsBoolean() && local.guard().markNoLease());
        }

        private AgentExit untilEnded(BootstrapResult.Proceed bootstrap)
                throws LogStartException, ListenException, InterruptedException {
            try (Agent agent = Agent.start(source, bootstrap, local, transport, notices)) {
                end.onReload(agent.reload());
                end.onSlotWait(agent.slotCheck());
                notices.ready();
                CompletableFuture<Boolean> _ =
                        end.stopRequested().thenApply(asked -> agent.ended().complete(AgentExit.OK));
                AgentExit exit = agent.ended().join();
                Optional<NodeStopRequest> order = end.order();
                notices.stopping(order.map(asked -> asked.limit().time())
                        .orElse(Duration.ZERO)
                        .plus(STOP_TIMEOUT));
                if (order.isPresent()) {
                    agent.stopServer(order.get());
                } else if (exit == AgentExit.OK) {
                    agent.extendLeaseForRestart();
                }
                return exit;
            }
        }

        @Override
        public AgentExit refused(BootstrapResult.Refused refused) {
            if (refused.isLeftBehind() && !fence()) {
                return refuse(AgentExit.FENCED, SERVER_STILL_RUNNING + "; " + refused.message());
            }
            return refuse(refused.exit(), refused.message());
        }
    }
}
