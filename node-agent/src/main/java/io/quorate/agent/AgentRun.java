package io.quorate.agent;

import io.quorate.agent.bootstrap.FoundingProcess;
import io.quorate.agent.bootstrap.FoundingResult;
import io.quorate.agent.bootstrap.FoundingTiming;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.health.RaftSpace;
import io.quorate.agent.node.LocalServer;
import io.quorate.agent.node.LocalServers;
import io.quorate.agent.node.NodeEnd;
import io.quorate.agent.node.ReleasedNode;
import io.quorate.agent.os.scheduling.ProtectionMethod;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.postgres.LocalSocket;
import io.quorate.agent.rpc.ListenException;
import io.quorate.agent.service.RunEnd;
import io.quorate.agent.service.ServiceNotices;
import io.quorate.agent.service.ShippedLibraries;
import io.quorate.agent.service.SocketLink;
import io.quorate.agent.service.StopOrder;
import io.quorate.agent.transport.OwnTransport;
import io.quorate.consensus.ratis.LogStartException;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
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
    private static final Duration LONGEST_START = Duration.ofMinutes(10);

    private static final Duration LONGEST_END = Duration.ofMinutes(2);
    private static final String STILL_THERE =
            "could not kill PostgreSQL on this node after a quorum recovery: stop the server manually";

    private final PrintStream messages;
    private final ServiceNotices notices;
    private final RunEnd end = new RunEnd();

    /**
     * Creates a run of the agent.
     *
     * @param messages the stream for messages to the operator
     */
    AgentRun(PrintStream messages, ServiceNotices notices) {
        this.messages = messages;
        this.notices = notices;
    }

    /**
     * Runs the agent and blocks until it has stopped. Call this method only once.
     *
     * @param patience how long the first start waits for the other nodes; empty to wait indefinitely
     */
    AgentExit run(AgentConfig config, boolean isBootstrap, Optional<Duration> patience) {
        end.awaitSignal();
        AgentExit exit = AgentExit.DEFECT;
        try (end) {
            exit = runAlone(config, isBootstrap, patience);
        } catch (IOException e) {
            exit = cannotRun(e);
        } catch (InterruptedException ended) {
            exit = AgentExit.OK;
        } finally {
            end.over(exit);
        }
        return exit;
    }

    private AgentExit runAlone(AgentConfig config, boolean isBootstrap, Optional<Duration> patience)
            throws IOException, InterruptedException {
        if (config.postgres().isPresent() && !Files.isReadable(ShippedLibraries.guardScript())) {
            return refuse(
                    AgentExit.PRECONDITION,
                    "the guard's program " + ShippedLibraries.guardScript() + " is missing: without a guard no lease;"
                            + " start the agent by bin/quorate-agent of the distribution");
        }
        notices.starting(LONGEST_START);
        Optional<String> noSpace = RaftSpace.prepareStart(config);
        if (!end.begin(config.directories().state())) {
            return refuse(
                    AgentExit.PRECONDITION,
                    "another agent is already running for node " + config.node() + ", or 'quorate-agent stop' is stopping the processes that an agent left behind");
        }
        ReleasedNode released = new ReleasedNode(config, this::tell);
        Optional<AgentExit> before = released.end();
        if (before.isPresent()) {
            return before.get();
        }
        if (noSpace.isPresent()) {
            return refuse(AgentExit.PRECONDITION, noSpace.get());
        }
        Optional<SocketLink> link = linkSocket(config);
        AgentExit exit;
        try {
            exit = runUntilEnd(config, isBootstrap, patience);
        } finally {
            link.ifPresent(SocketLink::close);
        }
        Optional<StopOrder> order = end.order();
        return order.isPresent() ? endNode(config, order.get()) : released.end().orElse(exit);
    }

    private static Optional<SocketLink> linkSocket(AgentConfig config) {
        LocalSocket socket = new LocalSocket(config.directories().postgres());
        return config.postgres()
                .flatMap(server -> SocketLink.start(socket.file(server.listen().port()), System.getenv()));
    }

    private AgentExit runUntilEnd(AgentConfig config, boolean isBootstrap, Optional<Duration> patience)
            throws IOException {
        Set<ProtectionMethod> protection;
        try {
            protection = ProtectionMethod.allowedBy(System.getenv());
        } catch (IllegalArgumentException invalid) {
            return refuse(AgentExit.CONFIGURATION, String.valueOf(invalid.getMessage()));
        }
        try {
            LocalServer local = LocalServers.ofAgent(config, ShippedLibraries.guardScript(), protection);
            local.lookAhead();
            boolean mayFound = FoundingProcess.mayFound(config, isBootstrap);
            OwnTransport transport = OwnTransport.of(config, mayFound);
            FoundingResult founding = new FoundingProcess(
                            config, FoundingTiming.DEFAULT.givenUpAfter(patience), this::rest, transport.connections())
                    .run(isBootstrap);
            return founding.accept(new AfterFounding(config, local, transport));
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
    private void rest(Duration pause) throws InterruptedException {
        notices.status("waiting for the other nodes");
        notices.ready();
        end.rest(pause);
    }

    private AgentExit cannotRun(Exception e) {
        return refuse(AgentExit.PRECONDITION, "could not run the agent on this machine: " + e.getMessage());
    }

    private AgentExit refuse(AgentExit exit, String message) {
        tell(message);
        return exit;
    }

    private void tell(String message) {
        messages.println("quorate-agent: " + message);
    }

    /**
     * Stops the node's remaining processes after the agent has closed. At this point PostgreSQL is down, or the agent
     * never managed it.
     */
    private AgentExit endNode(AgentConfig config, StopOrder order) throws IOException, InterruptedException {
        Optional<AgentExit> released = new ReleasedNode(config, order::tell).end();
        if (released.isPresent()) {
            if (released.get() == AgentExit.PRECONDITION) {
                order.failed("the data directory has not been fully detached yet: run 'quorate-agent stop' again");
            } else {
                order.done();
            }
            return released.get();
        }
        Optional<String> left = new NodeEnd(config, ShippedLibraries.guardScript(), order::tell).run(order.limit());
        if (left.isPresent()) {
            order.failed(left.get());
            return AgentExit.FENCED;
        }
        order.done();
        return AgentExit.STOPPED;
    }

    private final class AfterFounding implements FoundingResult.Handler<AgentExit> {
        private final AgentConfig config;
        private final LocalServer local;
        private final OwnTransport transport;

        AfterFounding(AgentConfig config, LocalServer local, OwnTransport transport) {
            this.transport = transport;
            this.config = config;
            this.local = local;
        }

        @Override
        public AgentExit proceed(FoundingResult.Proceed founding) {
            if (founding.isMoving() && !fence()) {
                return refuse(AgentExit.FENCED, STILL_THERE);
            }
            try {
                return untilEnded(founding);
            } catch (LogStartException | ListenException e) {
                return refuse(AgentExit.PRECONDITION, String.valueOf(e.getMessage()));
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
                return AgentExit.OK;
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

        private AgentExit untilEnded(FoundingResult.Proceed founding)
                throws LogStartException, ListenException, InterruptedException {
            try (Agent agent = Agent.start(config, founding, local, transport, notices)) {
                notices.ready();
                CompletableFuture<Boolean> unused =
                        end.asked().thenApply(asked -> agent.ended().complete(AgentExit.OK));
                AgentExit exit = agent.ended().join();
                Optional<StopOrder> order = end.order();
                notices.stopping(order.map(asked -> asked.limit().time())
                        .orElse(Duration.ZERO)
                        .plus(LONGEST_END));
                if (order.isPresent()) {
                    agent.stopServer(order.get());
                } else if (exit == AgentExit.OK) {
                    agent.keepLease();
                }
                return exit;
            }
        }

        @Override
        public AgentExit refused(FoundingResult.Refused refused) {
            if (refused.isLeftBehind() && !fence()) {
                return refuse(AgentExit.FENCED, STILL_THERE + "; " + refused.message());
            }
            return refuse(refused.exit(), refused.message());
        }
    }
}
