package io.quorate.agent.feature.certificates;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.network.transport.CallerGate;
import io.quorate.agent.network.transport.NodeCredentials;
import io.quorate.agent.os.NamedPool;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.IdentityException;
import io.quorate.consensus.codec.AccessCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.RevokeAccess;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.AccessState;
import io.quorate.consensus.model.AuthorityRotation.Step;
import io.quorate.consensus.model.ClientCertificate;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import io.quorate.proto.v1.AccessServiceGrpc;
import io.quorate.proto.v1.ApplyRotationStepReply;
import io.quorate.proto.v1.ApplyRotationStepRequest;
import io.quorate.proto.v1.AuthorityRotation;
import io.quorate.proto.v1.GetNodeAccessRequest;
import io.quorate.proto.v1.IssuePoolCertificateReply;
import io.quorate.proto.v1.IssuePoolCertificateRequest;
import io.quorate.proto.v1.NodeAccess;
import io.quorate.proto.v1.RenewCertificateReply;
import io.quorate.proto.v1.RenewCertificateRequest;
import io.quorate.proto.v1.RevokeAccessReply;
import io.quorate.proto.v1.RevokeAccessRequest;
import io.quorate.proto.v1.RotateAuthorityRequest;
import io.quorate.proto.v1.StoreAuthorityReply;
import io.quorate.proto.v1.StoreAuthorityRequest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Serves the calls that concern credentials, and owns the threads that apply the recorded changes on this node. */
public final class AccessService extends AccessServiceGrpc.AccessServiceImplBase implements AutoCloseable {

    private final NodeCredentials credentials;
    private final ClusterLog log;
    private final OperatorCommands commands;
    private final NamedPool fileThread = new NamedPool("ca-files", 1);
    private final RecentRenewals renewals = new RecentRenewals();
    private final LocalParticipant local;
    private final RotationCalls rotations;
    private final RotationRunner runner;
    private final TaskRunner rotationTask;
    private final TaskRunner recorderTask;
    private ClusterState applied = ClusterState.EMPTY;

    /**
     * Creates the service without starting it.
     *
     * @param rejectsPlaintext returns whether this node has completed its migration to TLS
     */
    public AccessService(
            NodeId self,
            NodeCredentials credentials,
            BooleanSupplier rejectsPlaintext,
            ClusterLog log,
            Proposals proposals,
            Journal journal,
            PeerChannels channels) {
        this.credentials = credentials;
        this.log = log;
        this.commands = new OperatorCommands(log, journal);
        LocalParticipant own = new LocalParticipant(credentials, rejectsPlaintext, log, fileThread.executor());
        Participants participants =
                new Participants(node -> node.equals(self) ? own : new RemoteParticipant(node, channels));
        this.local = own;
        this.rotations = new RotationCalls(log, commands, participants);
        this.runner = new RotationRunner(credentials.files(), log, proposals, journal, participants);
        this.rotationTask = new TaskRunner(Task.CA_ROTATION, runner::run);
        this.recorderTask = new TaskRunner(
                Task.CERTIFICATES, new CertificateRecorder(credentials, log, proposals, InstantSource.system())::run);
    }

    /**
     * Starts to follow the Raft log. The revocations that this node has applied are in effect when this method returns.
     *
     * @param raftIncarnation the incarnation with which this node joined the cluster
     */
    public void start(int raftIncarnation) {
        credentials.clients().onUse(recorderTask::runSoon);
        log.subscribe(state -> follow(raftIncarnation));
        follow(raftIncarnation);
        recorderTask.runSoon();
    }

    private synchronized void follow(int raftIncarnation) {
        ClusterState state = log.applied().state();
        AccessState access = state.access();
        if (!access.equals(applied.access())) {
            credentials.enforce(access.revocations());
            recorderTask.runSoon();
        }
        if (!credentials.clients().isComplete() && state.lastRaftIncarnation() >= raftIncarnation) {
            credentials.clients().markComplete();
            recorderTask.runSoon();
        }
        if (!access.rotation().equals(applied.access().rotation())
                || (access.rotation().isPresent() && state.lastRaftIncarnation() != applied.lastRaftIncarnation())) {
            rotationTask.runSoon();
        }
        applied = state;
    }

    @Override
    public void revokeAccess(RevokeAccessRequest request, StreamObserver<RevokeAccessReply> reply) {
        respond(reply, "RevokeAccess", () -> revoke(request));
    }

    private CompletableFuture<RevokeAccessReply> revoke(RevokeAccessRequest request) {
        String requestedBy = requester(request.getRequestedBy());
        RevocationPlan plan = RevocationPlan.of(
                request,
                log.applied().state().access(),
                CallerGate.clientCertificate(),
                requestedBy,
                System.currentTimeMillis());
        RevokeAccessReply reply = RevokeAccessReply.newBuilder()
                .setRevocation(AccessCodec.toProto(plan.revocation()))
                .addAllCertificates(
                        plan.certificates().stream().map(AccessCodec::toProto).toList())
                .build();
        RevokeAccess command = new RevokeAccess(plan.revocation());
        if (request.getDryRun()) {
            Refusals.require(
                    ClusterStateMachine.apply(log.applied().state(), command)
                            .rejection()
                            .map(Rejection::detail)
                            .stream()
                            .toList());
            return commands.requireConfirmed().thenApply(confirmed -> reply);
        }
        return commands.apply(command, state -> {
            commands.recordRequest(plan.describe(), requestedBy);
            return reply;
        });
    }

    @Override
    public void rotateAuthority(RotateAuthorityRequest request, StreamObserver<AuthorityRotation> reply) {
        respond(
                reply,
                "RotateAuthority",
                () -> rotations.rotate(request, requester(request.getRequestedBy()), CallerGate.clientCertificate()));
    }

    @Override
    public void renewCertificate(RenewCertificateRequest request, StreamObserver<RenewCertificateReply> reply) {
        respond(reply, "RenewCertificate", () -> {
            Duration lifetime = renewalLifetime();
            ClientCertificate current = CallerGate.clientCertificate().orElseThrow();
            if (current.expiresAtMs() - System.currentTimeMillis() > lifetime.toMillis() / 2) {
                return CompletableFuture.completedFuture(RenewCertificateReply.getDefaultInstance());
            }
            Caller caller = CallerGate.caller().orElseThrow();
            return renewals.successor(
                            current,
                            lifetime,
                            log.applied().state().access().revocations(),
                            () -> commands.requireConfirmed()
                                    .thenApplyAsync(
                                            confirmed -> {
                                                String file = issue(caller, current, lifetime);
                                                commands.recordRequest(
                                                        "renewed client certificate " + current.serial(),
                                                        caller.name());
                                                return file;
                                            },
                                            fileThread.executor()))
                    .thenApply(file ->
                            RenewCertificateReply.newBuilder().setFile(file).build());
        });
    }

    @Override
    public void issuePoolCertificate(
            IssuePoolCertificateRequest request, StreamObserver<IssuePoolCertificateReply> reply) {
        respond(reply, "IssuePoolCertificate", () -> {
            commands.requireCoordinator();
            commands.requireFormat(ClusterCommand.POOL_ROLE_FORMAT);
            Duration lifetime = renewalLifetime();
            ClientCertificate current = CallerGate.clientCertificate().orElseThrow();
            Caller pool = new Caller(CallerGate.caller().orElseThrow().cluster(), Caller.Role.POOL, current.name());
            return commands.requireConfirmed()
                    .thenApplyAsync(
                            confirmed -> {
                                String file = issue(pool, current, lifetime);
                                commands.recordRequest("issued a pool certificate for " + pool.name(), pool.name());
                                return IssuePoolCertificateReply.newBuilder()
                                        .setFile(file)
                                        .build();
                            },
                            fileThread.executor());
        });
    }

    private static Duration renewalLifetime() {
        return CallerGate.renewal()
                .orElseThrow(() -> Refusals.refused("the client certificate was not created with --renewable"));
    }

    /**
     * Issues the successor. It keeps the time of issue, so a concurrent revocation of the name covers it too. During a
     * rotation, a certificate of the previous authority is refused, because a leaked one must not be exchanged for one of the new authority. */
    private String issue(Caller caller, ClientCertificate current, Duration lifetime) {
        ClusterState state = log.applied().state();
        if (state.access().revocationOf(current).isPresent()) {
            throw Refusals.refused("the client certificate of " + caller.name() + " was revoked");
        }
        boolean isOfNewAuthority = state.access()
                .rotation()
                .filter(rotation ->
                        rotation.authority().equals(current.authority()) && rotation.step() != Step.CANCELLING)
                .isPresent();
        if ((state.access().rotation().isPresent() && !isOfNewAuthority)
                || !credentials.trusted().contains(current.authority())) {
            throw Refusals.refused("the certificate authority is being replaced: run '" + caller.accessCommand()
                    + (caller.role() == Caller.Role.POOL ? "" : " --renewable") + "' on a node");
        }
        try {
            return ClientCertificateFile.of(
                    isOfNewAuthority
                            ? credentials.files().readForClients()
                            : CertificateAuthority.read(credentials.files().secrets()),
                    caller,
                    Instant.ofEpochMilli(current.issuedAtMs()),
                    Instant.now().plus(lifetime),
                    Optional.of(lifetime),
                    state.members().values().stream().map(Member::apiAddress).toList());
        } catch (IdentityException e) {
            throw Refusals.refused(String.valueOf(e.getMessage()));
        }
    }

    private String requester(String name) {
        commands.requireCoordinator();
        commands.requireFormat(ClusterCommand.RECONFIGURATION_FORMAT);
        if (!local.rejectsPlaintext().getAsBoolean()) {
            throw Refusals.refused(
                    "the agents still accept plaintext connections, which need no certificate: complete the migration to TLS first");
        }
        return RequestChecks.requestedBy(name);
    }

    /** Refuses the plaintext callers that an agent still accepts during a migration to TLS. */
    private static void requireAuthenticated() {
        if (CallerGate.caller().isEmpty()) {
            throw Refusals.refused("this request requires a TLS connection: complete the migration to TLS first");
        }
    }

    @Override
    public void getNodeAccess(GetNodeAccessRequest request, StreamObserver<NodeAccess> reply) {
        NodeAccess.Builder access = NodeAccess.newBuilder().addAllRotationObstacles(runner.obstacles());
        // A revocation has no effect while a caller can avoid it by connecting in plaintext.
        if (local.rejectsPlaintext().getAsBoolean()) {
            credentials.clients().stored().forEach(each -> access.addRevocations(AccessCodec.toProto(each)));
        }
        GrpcResponses.send(reply, "GetNodeAccess", CompletableFuture.completedFuture(access.build()));
    }

    @Override
    public void storeAuthority(StoreAuthorityRequest request, StreamObserver<StoreAuthorityReply> reply) {
        respond(reply, "StoreAuthority", () -> {
            requireAuthenticated();
            return local.store(request);
        });
    }

    @Override
    public void applyRotationStep(ApplyRotationStepRequest request, StreamObserver<ApplyRotationStepReply> reply) {
        respond(reply, "ApplyRotationStep", () -> {
            requireAuthenticated();
            return local.apply(request).thenApply(done -> ApplyRotationStepReply.getDefaultInstance());
        });
    }

    /** Runs the handler on the thread of the call, which has the caller's identity, and sends its result or refusal. */
    private static <T> void respond(StreamObserver<T> reply, String operation, Supplier<CompletableFuture<T>> handler) {
        GrpcResponses.send(
                reply, operation, CompletableFuture.completedFuture(handler).thenCompose(Supplier::get));
    }

    @Override
    public void close() {
        rotationTask.close();
        recorderTask.close();
        fileThread.close();
    }
}
