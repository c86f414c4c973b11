package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.network.transport.AgentTransport;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies with the cluster, just before the first start of a newly added node, that this really is its first start. A
 * machine that was restored from a snapshot of this moment may have voted since and lost that record, and would vote
 * again.
 */
final class FirstJoinCheck {
    private static final Logger LOG = LoggerFactory.getLogger(FirstJoinCheck.class);

    private final AgentConfig config;
    private final Collection<Address> members;
    private final BootstrapTiming timing;
    private final BootstrapSleeper sleeper;
    private final AgentTransport transport;

    /**
     * Creates the check.
     *
     * @param members the API addresses of the other members
     */
    FirstJoinCheck(
            AgentConfig config,
            Collection<Address> members,
            BootstrapTiming timing,
            BootstrapSleeper sleeper,
            AgentTransport transport) {
        this.sleeper = sleeper;
        this.config = config;
        this.members = List.copyOf(members);
        this.timing = timing;
        this.transport = transport;
    }

    /**
     * Blocks until the coordinator has responded, or until the deadline if there is one.
     *
     * @param joinRecord the bootstrap record that was written when the node was added
     * @return the reason why the node must not start, or empty if it may
     */
    Optional<BootstrapResult> obstacle(BootstrapRecord joinRecord) throws InterruptedException {
        long start = System.nanoTime();
        WaitLogThrottle reminder = new WaitLogThrottle(System::nanoTime);
        while (true) {
            try {
                int recorded = new JoinClient(config.cluster(), config.node().name(), members, transport)
                        .request()
                        .getMember()
                        .getRaftIncarnation();
                return recorded == joinRecord.raftIncarnation() ? Optional.empty() : Optional.of(superseded());
            } catch (JoinRefusal refusal) {
                String message = "could not confirm that " + config.node() + " may join: " + refusal.getMessage();
                if (!refusal.isTransient()) {
                    return Optional.of(new BootstrapResult.Refused(message, AgentExit.NOT_FOUNDED));
                }
                if (timing.isExpired(start)) {
                    return Optional.of(new BootstrapResult.Refused(message, AgentExit.PRECONDITION));
                }
                if (reminder.isDue(List.of(message))) {
                    LOG.atInfo().addKeyValue("node", config.node()).log("waiting before the first start: " + message);
                }
            }
            sleeper.pause(timing.pause());
        }
    }

    private BootstrapResult superseded() {
        return new BootstrapResult.Refused(
                config.node()
                        + " was added to the cluster again after this machine was set up to join: run 'clusterctl member invite "
                        + config.node() + "' to print a new join command",
                AgentExit.NOT_FOUNDED);
    }
}
