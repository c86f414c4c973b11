package io.quorate.agent.network.peer;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.network.transport.LocalTransport;
import io.quorate.agent.network.transport.TlsMigrationStage;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.pki.IdentityException;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates this agent from plaintext to TLS together with the other agents. Afterwards it keeps the list of agent
 * endpoints in the local client certificate file for clusterctl up to date. It runs on the {@code transport} thread.
 */
public final class TransportReconciler {
    private static final Logger LOG = LoggerFactory.getLogger(TransportReconciler.class);

    private final LocalTransport transport;
    private final Optional<String> outdatedCertificate;
    private final Address self;
    private final PeerChannels channels;
    private final BooleanSupplier knowsMembers;
    private boolean knewMembers;
    private long caughtUpAt;
    private List<String> written = List.of();
    private volatile Optional<String> problem = Optional.empty();

    private TransportReconciler(
            LocalTransport transport, AgentConfig config, PeerChannels channels, BooleanSupplier knowsMembers) {
        this.knowsMembers = knowsMembers;
        this.transport = transport;
        this.outdatedCertificate = LocalTransport.outdatedCertificate(config);
        this.self = Address.parse(config.self().apiAddress());
        this.channels = channels;
    }

    /**
     * Starts the task, unless the agent is configured for plaintext.
     *
     * @param knowsMembers returns false while this agent's member list may be stale because it knows no Raft leader
     */
    public static TransportReconciler start(
            Scheduler scheduler,
            LocalTransport transport,
            AgentConfig config,
            PeerChannels channels,
            BooleanSupplier knowsMembers) {

        TransportReconciler reconciler = new TransportReconciler(transport, config, channels, knowsMembers);
        if (!config.isPlaintext()) {
            scheduler.start(Task.TRANSPORT, reconciler::reconcile);
        }
        return reconciler;
    }

    /** Returns the TLS problems of this agent that need an operator's attention. */
    public List<String> problems() {
        return Stream.concat(problem.stream(), outdatedCertificate.stream()).toList();
    }

    private boolean reconcile() throws IOException, IdentityException, InterruptedException {
        try {
            List<Address> others =
                    channels.others().values().stream().map(Address::parse).toList();
            TlsMigrationStage before = transport.stage();
            // A node that has just found a leader is still applying the entries that it missed.
            boolean knowsNow = knowsMembers.getAsBoolean();
            caughtUpAt = knewMembers ? caughtUpAt : System.nanoTime() + Task.TRANSPORT.shortPeriod.toNanos();
            Optional<String> found = transport.advance(others, knowsNow && System.nanoTime() - caughtUpAt >= 0);
            if (!found.equals(problem)) {
                // The status cannot show the problem while the other agents reject this agent's reports.
                found.ifPresent(message -> LOG.atInfo().log(message));
            }
            problem = found;
            knewMembers = knowsNow;
            if (transport.stage() != before) {
                LOG.atInfo().log("all agents use TLS; plaintext connections are now rejected");
            }
            if (transport.stage() == TlsMigrationStage.DONE) {
                writeOperatorFile(others);
            }
            return transport.stage() == TlsMigrationStage.DONE && found.isEmpty();
        } catch (IOException | IdentityException | RuntimeException e) {
            problem = Optional.of("could not write the agent's TLS files: " + FailureText.of(e));
            throw e;
        }
    }

    private void writeOperatorFile(List<Address> others) throws IOException, IdentityException {
        List<String> endpoints = Stream.concat(Stream.of(self), others.stream())
                .map(Address::toString)
                .toList();
        if (!endpoints.equals(written)) {
            transport.writeOperatorFile(endpoints);
            written = endpoints;
        }
    }
}
