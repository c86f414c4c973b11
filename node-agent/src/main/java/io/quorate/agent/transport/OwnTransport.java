package io.quorate.agent.transport;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.pki.AccessFile;
import io.quorate.agent.pki.Authority;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.consensus.model.Member;
import io.quorate.proto.v1.TlsStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How this agent speaks from this start on, and how far its cluster has gone over to TLS. With an authority among the secrets it is TLS, unless the
 * configuration says plaintext.
 */
public final class OwnTransport {
    /** For clusterctl on this machine: whoever can read it can read the authority's key, too. */
    public static final String OPERATOR_FILE = "operator.pem";

    private static final Duration ANSWER = Duration.ofSeconds(1);

    /** Of a program that has just begun, on a busy machine. */
    private static final Duration LONGEST_FIRST_HANDSHAKE = Duration.ofSeconds(5);

    private final AgentConfig config;
    private final AgentTransport transport;
    private final Optional<Tls> tls;

    private OwnTransport(AgentConfig config, AgentTransport transport, Optional<Tls> tls) {
        this.config = config;
        this.transport = transport;
        this.tls = tls;
    }

    private record Tls(Authority authority, NodeIdentity identity, Changeover changeover) {}

    /**
     * As this agent spoke when it was left: asks nobody, for a restarted agent has to be back before its lease ends.
     *
     * @param isFounding the cluster is to be founded now
     * @throws IdentityException if this node cannot say who it is
     */
    public static OwnTransport of(AgentConfig config, boolean isFounding) throws IdentityException, IOException {
        Path secrets = config.directories().secrets();
        Path state = config.directories().state();
        if (config.isPlaintext() || !Authority.isNeeded(secrets, state)) {
            // clusterctl would go by it.
            Files.deleteIfExists(config.directories().tls().resolve(OPERATOR_FILE));
            Changeover.forget(state);
            return new OwnTransport(config, AgentTransport.plaintext(), Optional.empty());
        }
        Authority authority = Authority.read(secrets);
        String node = config.node().name();
        NodeIdentity identity = NodeIdentity.open(
                authority,
                config.cluster(),
                node,
                hosts(config),
                config.directories().tls());
        Changeover changeover = Changeover.resume(state, isFounding);
        OwnTransport own = new OwnTransport(
                config,
                AgentTransport.tls(identity, node, changeover.stage().dialsTls(), changeover::takesPlaintext),
                Optional.of(new Tls(authority, identity, changeover)));
        if (isFounding) {
            // People look before the cluster stands.
            own.writeOperatorFile(
                    config.members().stream().map(Member::apiAddress).toList());
        }
        return own;
    }

    /**
     * For a node that joins: it speaks as the members do, whatever it spoke before.
     *
     * @param members api addresses of some of them; asked for some seconds at most
     */
    public static OwnTransport ofJoining(AgentConfig config, Collection<Address> members)
            throws IdentityException, IOException, InterruptedException {
        OwnTransport before = of(config, false);
        if (before.tls.isPresent()) {
            StageQuestion question = before.question(LONGEST_FIRST_HANDSHAKE);
            before.tls
                    .get()
                    .changeover()
                    .keep(Stage.LISTENS.next(question.ask(members).values()));
        }
        return of(config, false);
    }

    /** By which programs may know this node that compare names. */
    private static List<String> hosts(AgentConfig config) {
        Member self = config.self();
        return Stream.concat(
                        Stream.of("node." + config.cluster() + ".quorate"),
                        Stream.of(self.apiAddress(), self.postgresAddress())
                                .filter(address -> !address.isEmpty())
                                .map(address -> Address.parse(address).host()))
                .distinct()
                .toList();
    }

    public AgentTransport connections() {
        return transport;
    }

    /** What it tells others of itself. */
    public TlsStage told() {
        return StageQuestion.toProto(stage());
    }

    /** Plaintext where it has no authority. */
    public Stage stage() {
        return tls.map(own -> own.changeover().stage()).orElse(Stage.PLAINTEXT);
    }

    /**
     * Goes on to the next stage, if the others are ready for it.
     *
     * @param others api addresses of the other agents
     * @param areAll false when others may belong to the cluster, too: nobody is left behind
     * @return what a person has to do; empty when nothing
     */
    public Optional<String> goOn(Collection<Address> others, boolean areAll) throws IOException, InterruptedException {
        Stage own = stage();
        if (tls.isEmpty()) {
            return hasWaitingAuthority()
                    ? Optional.of("its agent still speaks plaintext, and has an authority by now: restart it")
                    : Optional.empty();
        }
        if (own == Stage.DONE) {
            return Optional.empty();
        }
        StageQuestion question = question(ANSWER);
        List<Stage> stages = new ArrayList<>(question.ask(others).values());
        if (!areAll) {
            stages.add(Stage.SILENT);
        }
        Changeover changeover = tls.get().changeover();
        if (!changeover.goOn(stages)) {
            return question.obstacle();
        }
        return changeover.stage() == Stage.DONE
                ? Optional.empty()
                : Optional.of(
                        "its agent still speaks plaintext to the others, and all of them take TLS by now: restart it");
    }

    /** Made since this agent has started; it counts from its next start on. */
    private boolean hasWaitingAuthority() {
        return !config.isPlaintext() && Authority.isIn(config.directories().secrets());
    }

    private StageQuestion question(Duration timeout) {
        String node = config.node().name();
        AgentTransport dialling = AgentTransport.tls(tls.orElseThrow().identity(), node, true, () -> false);
        return new StageQuestion(config.cluster(), node, dialling, timeout);
    }

    /**
     * Writes what clusterctl needs on this machine, where the authority's key is.
     *
     * @param endpoints api addresses of all agents
     */
    public void writeOperatorFile(List<String> endpoints) throws IOException, IdentityException {
        if (tls.isEmpty() || tls.get().authority().signer().isEmpty()) {
            return;
        }
        Caller operator = new Caller(config.cluster(), Caller.Role.OPERATOR, "operator");
        Path directory = config.directories().tls();
        DurableFiles.secretsOfAgent()
                .write(
                        directory.resolve(OPERATOR_FILE),
                        AccessFile.of(tls.get().authority(), operator, AccessFile.NO_END, endpoints));
    }
}
