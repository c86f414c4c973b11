package io.quorate.agent.bootstrap;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.transport.AgentTransport;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the cluster, right before the first start of a node that was taken in, whether that is the first one. A machine that was restored to this moment
 * has voted since and forgotten it, and would vote once more.
 */
final class FirstJoin {
    private static final Logger LOG = LoggerFactory.getLogger(FirstJoin.class);

    private final AgentConfig config;
    private final Collection<Address> members;
    private final FoundingTiming timing;
    private final Rest rest;
    private final AgentTransport transport;

    /** @param members api addresses of the others */
    FirstJoin(
            AgentConfig config,
            Collection<Address> members,
            FoundingTiming timing,
            Rest rest,
            AgentTransport transport) {
        this.rest = rest;
        this.config = config;
        this.members = List.copyOf(members);
        this.timing = timing;
        this.transport = transport;
    }

    /**
     * Blocks until the coordinator has answered, or up to the deadline if there is one.
     *
     * @param word that the node was taken in with
     * @return why it must not start; empty when it may
     */
    Optional<FoundingResult> obstacle(FoundingRecord word) throws InterruptedException {
        long start = System.nanoTime();
        Reminder reminder = new Reminder(System::nanoTime);
        while (true) {
            try {
                int recorded = new JoinQuestion(config.cluster(), config.node().name(), members, transport)
                        .ask()
                        .getMember()
                        .getRaftIncarnation();
                return recorded == word.raftIncarnation() ? Optional.empty() : Optional.of(overtaken());
            } catch (JoinRefusal refusal) {
                String message = "whether " + config.node() + " may join: " + refusal.getMessage();
                if (!refusal.mayPass()) {
                    return Optional.of(new FoundingResult.Refused(message, AgentExit.NOT_FOUNDED));
                }
                if (timing.isOver(start)) {
                    return Optional.of(new FoundingResult.Refused(message, AgentExit.PRECONDITION));
                }
                if (reminder.isDue(List.of(message))) {
                    LOG.atInfo().addKeyValue("node", config.node()).log("the first start waits: " + message);
                }
            }
            rest.pause(timing.pause());
        }
    }

    private FoundingResult overtaken() {
        return new FoundingResult.Refused(
                config.node() + " was taken in anew since this machine was told to join: 'clusterctl member invite "
                        + config.node() + "' prints the line for it",
                AgentExit.NOT_FOUNDED);
    }
}
