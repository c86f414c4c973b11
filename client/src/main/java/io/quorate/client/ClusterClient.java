package io.quorate.client;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.quorate.proto.v1.AccessServiceGrpc;
import io.quorate.proto.v1.AddMemberReply;
import io.quorate.proto.v1.AddMemberRequest;
import io.quorate.proto.v1.AddScheduledRequest;
import io.quorate.proto.v1.AnnounceRollingRestartRequest;
import io.quorate.proto.v1.AuthorityRotation;
import io.quorate.proto.v1.CancelOperationReply;
import io.quorate.proto.v1.CancelOperationRequest;
import io.quorate.proto.v1.CancelScheduledRequest;
import io.quorate.proto.v1.ChangeMemberReply;
import io.quorate.proto.v1.ChangeMemberRequest;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.ChangeSettingsReply;
import io.quorate.proto.v1.ChangeSettingsRequest;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.CheckNodeRequest;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DecisionLog;
import io.quorate.proto.v1.DeclareDownReply;
import io.quorate.proto.v1.DeclareDownRequest;
import io.quorate.proto.v1.DeclareDownServiceGrpc;
import io.quorate.proto.v1.ExplainLossRequest;
import io.quorate.proto.v1.ExplainNodeRequest;
import io.quorate.proto.v1.FailoverRequest;
import io.quorate.proto.v1.GetDecisionsRequest;
import io.quorate.proto.v1.GetHistoryRequest;
import io.quorate.proto.v1.GetNodeAccessRequest;
import io.quorate.proto.v1.GetPolicyHistoryRequest;
import io.quorate.proto.v1.GetSettingsRequest;
import io.quorate.proto.v1.GetSupportDataRequest;
import io.quorate.proto.v1.InviteMemberReply;
import io.quorate.proto.v1.InviteMemberRequest;
import io.quorate.proto.v1.IssuePoolCertificateReply;
import io.quorate.proto.v1.IssuePoolCertificateRequest;
import io.quorate.proto.v1.LossExplanation;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MoveMemberReply;
import io.quorate.proto.v1.MoveMemberRequest;
import io.quorate.proto.v1.NodeAccess;
import io.quorate.proto.v1.NodeExplanation;
import io.quorate.proto.v1.PauseReply;
import io.quorate.proto.v1.PauseRequest;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.PolicyHistory;
import io.quorate.proto.v1.ReinitServerReply;
import io.quorate.proto.v1.ReinitServerRequest;
import io.quorate.proto.v1.ReleaseReply;
import io.quorate.proto.v1.ReleaseRequest;
import io.quorate.proto.v1.ReloadServerReply;
import io.quorate.proto.v1.ReloadServerRequest;
import io.quorate.proto.v1.RemoveMemberReply;
import io.quorate.proto.v1.RemoveMemberRequest;
import io.quorate.proto.v1.RenewCertificateReply;
import io.quorate.proto.v1.RenewCertificateRequest;
import io.quorate.proto.v1.RestartServerReply;
import io.quorate.proto.v1.RestartServerRequest;
import io.quorate.proto.v1.ResumeReply;
import io.quorate.proto.v1.ResumeRequest;
import io.quorate.proto.v1.RevokeAccessReply;
import io.quorate.proto.v1.RevokeAccessRequest;
import io.quorate.proto.v1.RotateAuthorityRequest;
import io.quorate.proto.v1.ScheduleEntry;
import io.quorate.proto.v1.ScheduleServiceGrpc;
import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SupportData;
import io.quorate.proto.v1.SupportServiceGrpc;
import io.quorate.proto.v1.SwitchoverLosses;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import io.quorate.proto.v1.TakeRecoveryOrderReply;
import io.quorate.proto.v1.TakeRecoveryOrderRequest;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Queries and controls a cluster through the API of its agents. Every call returns within its timeout, plus a few
 * milliseconds, regardless of how the agents behave. Connections are opened on first use. Not thread-safe. An
 * interrupted call returns the result that is available at that point, and leaves the interrupt flag set.
 */
public final class ClusterClient implements AutoCloseable {
    // Healthy agents respond within this time of each other, and dead ones refuse the connection, so neither delays a
    // confirmed response.
    private static final Duration GRACE = Duration.ofMillis(200);

    private final List<Endpoint> endpoints;
    private final Patience patience;
    private final Supplier<Optional<Access>> access;
    private final Channels channels;

    /**
     * Creates a client that connects in plaintext.
     *
     * @param endpoints the agents to contact, at least one; a single agent is enough, but listing all of them tolerates
     *     node failures
     */
    public ClusterClient(List<Endpoint> endpoints) {
        this(endpoints, Patience.SILENT, Optional.empty());
    }

    /**
     * Creates a client that connects with TLS.
     *
     * @param access the client credentials
     */
    public ClusterClient(List<Endpoint> endpoints, Access access) {
        this(endpoints, Patience.SILENT, Optional.of(access));
    }

    /**
     * Creates a client with an explicit policy for finding the coordinator.
     *
     * @param patience how long commands that only the coordinator accepts wait for a coordinator
     * @param access the client credentials; empty for agents that use plaintext
     */
    public ClusterClient(List<Endpoint> endpoints, Patience patience, Optional<Access> access) {
        this(endpoints, patience, () -> access, Optional.empty());
    }

    /**
     * Creates a client that avoids TLS handshakes by using the socket of the agent on this node. After the first call
     * that fails or is slow there, it uses only direct connections.
     *
     * @param access supplies the credentials for each direct connection, on the calling thread
     */
    public ClusterClient(
            List<Endpoint> endpoints,
            Patience patience,
            Supplier<Optional<Access>> access,
            Optional<LocalSocket> socket) {
        this.access = access;
        this.channels = new Channels(access, socket);
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("endpoints is missing: expected at least one endpoint");
        }
        this.endpoints = List.copyOf(endpoints);
        this.patience = patience;
    }

    /** Reports each later request, and each wait for a coordinator, to the listener. */
    public void reportWaitsTo(WaitListener listener) {
        channels.reportWaitsTo(listener);
    }

    /**
     * Returns the cluster status, querying all agents in parallel. The status has the source QUORUM if a majority
     * confirmed it. Otherwise it has the source PARTIAL, and is merged from what the reachable agents know. Endpoints
     * that did not respond are listed among its problems. If a majority responds but has no coordinator, the call
     * waits up to two seconds for one.
     *
     * @return Done or Unreached
     */
    public Outcome<ClusterStatus> status(Duration timeout) {
        return status(timeout, timeout);
    }

    /**
     * Returns the cluster status like {@link #status(Duration)}, but can return early, for a caller that needs the
     * remaining time.
     *
     * @param enough the time after which unresponsive agents are no longer waited for, provided that at least one agent
     *     has responded
     */
    public Outcome<ClusterStatus> status(Duration enough, Duration timeout) {
        channels.retryNow();
        StatusSurvey.Result survey =
                new StatusSurvey(channels).runUntilConfirmed(endpoints, after(enough), after(timeout), GRACE);
        if (survey.answers().isEmpty()) {
            return survey.unreached();
        }
        ClusterStatus chosen = StatusChoice.choose(
                survey.answers().stream().map(StatusSurvey.Answer::status).toList());
        return new Outcome.Done<>(StatusChoice.withUnresponsiveEndpoints(chosen, survey.silent()));
    }

    /**
     * Returns the promotion history as confirmed by a majority, or else as known to the reachable agents (source
     * PARTIAL).
     *
     * @return Done or Unreached
     */
    public Outcome<ClusterHistory> history(Duration timeout) {
        BestResponseQuery<GetHistoryRequest, ClusterHistory> query = new BestResponseQuery<>(
                ClusterServiceGrpc.getGetHistoryMethod(),
                ClusterHistory::getSource,
                ClusterHistory::getPromotionsCount);
        return queryBest(query, GetHistoryRequest.getDefaultInstance(), timeout);
    }

    /**
     * Returns the event log, which holds the last few hundred decisions and their reasons, as confirmed by a majority
     * or else as known to the reachable agents.
     *
     * @param after the number of the last decision that the caller already has; 0 for all retained decisions
     * @return Done or Unreached
     */
    public Outcome<DecisionLog> decisions(long after, Duration timeout) {
        BestResponseQuery<GetDecisionsRequest, DecisionLog> query = new BestResponseQuery<>(
                ClusterServiceGrpc.getGetDecisionsMethod(), DecisionLog::getSource, DecisionLog::getDecisionsCount);
        return queryBest(query, GetDecisionsRequest.newBuilder().setAfter(after).build(), timeout);
    }

    /**
     * Explains whether a node would become the next primary, and if not, why.
     *
     * @return Done, Invalid for an unknown node name, or Unreached
     */
    public Outcome<NodeExplanation> explain(String node, Duration timeout) {
        BestResponseQuery<ExplainNodeRequest, NodeExplanation> query = new BestResponseQuery<>(
                ClusterServiceGrpc.getExplainNodeMethod(),
                NodeExplanation::getSource,
                NodeExplanation::getReasonsCount);
        return queryBest(query, ExplainNodeRequest.newBuilder().setNode(node).build(), timeout);
    }

    /**
     * Predicts what the simultaneous loss of the named nodes and sites would do.
     *
     * @return Done, Invalid for an unknown name, or Unreached
     */
    public Outcome<LossExplanation> explainLoss(List<String> names, Duration timeout) {
        BestResponseQuery<ExplainLossRequest, LossExplanation> query = new BestResponseQuery<>(
                ClusterServiceGrpc.getExplainLossMethod(),
                LossExplanation::getSource,
                answer -> answer.hasPrediction() ? 1 : 0);
        return queryBest(
                query, ExplainLossRequest.newBuilder().addAllNames(names).build(), timeout);
    }

    /**
     * Returns the recent versions of the cluster-wide PostgreSQL settings, ending with the current version.
     *
     * @return Done or Unreached
     */
    public Outcome<SettingsHistory> settings(Duration timeout) {
        BestResponseQuery<GetSettingsRequest, SettingsHistory> query = new BestResponseQuery<>(
                ClusterServiceGrpc.getGetSettingsMethod(),
                SettingsHistory::getSource,
                SettingsHistory::getVersionsCount);
        return queryBest(query, GetSettingsRequest.getDefaultInstance(), timeout);
    }

    /**
     * Validates new cluster-wide settings on every server and records them. Returns Done with the settings that were
     * recorded, or that would be recorded in a dry run.
     */
    public Outcome<ChangeSettingsReply> changeSettings(ChangeSettingsRequest request, Duration timeout) {
        return command(ClusterServiceGrpc.getChangeSettingsMethod(), request, timeout);
    }

    /**
     * Returns the recent versions of the policy, ending with the desired one.
     *
     * @return Done or Unreached
     */
    public Outcome<PolicyHistory> policyHistory(Duration timeout) {
        BestResponseQuery<GetPolicyHistoryRequest, PolicyHistory> query = new BestResponseQuery<>(
                ClusterServiceGrpc.getGetPolicyHistoryMethod(),
                PolicyHistory::getSource,
                PolicyHistory::getVersionsCount);
        return queryBest(query, GetPolicyHistoryRequest.getDefaultInstance(), timeout);
    }

    /** Records a new desired policy, or only checks it. The {@linkplain #status status} shows when it is active. */
    public Outcome<ChangePolicyReply> changePolicy(ChangePolicyRequest request, Duration timeout) {
        return command(ClusterServiceGrpc.getChangePolicyMethod(), request, timeout);
    }

    /** Returns the version of every agent, in the order of the endpoints. */
    public List<AgentVersion> versions(Duration timeout) {
        return VersionQuery.ask(channels, endpoints, after(timeout));
    }

    /** Returns each member's report on its host and its PostgreSQL server, by member name. */
    public SortedMap<String, NodeAnswer> check(ClusterStatus status, Duration timeout) {
        return NodeCheckQuery.ask(channels, status, after(timeout));
    }

    /**
     * Asks the coordinator to perform a switchover, or only to check whether one is possible.
     *
     * @param phases is called for each reported step, on the calling thread
     * @return Done with the last report, which says whether the switchover succeeded
     */
    public Outcome<SwitchoverProgress> switchover(
            SwitchoverRequest request, Consumer<SwitchoverProgress> phases, Duration timeout) {
        return commandWithProgress(ClusterServiceGrpc.getSwitchoverMethod(), request, phases, timeout);
    }

    /**
     * Asks the coordinator to promote a node without the cooperation of the old primary. Writes that were not
     * replicated may be lost.
     */
    public Outcome<SwitchoverProgress> failover(
            FailoverRequest request, Consumer<SwitchoverProgress> phases, Duration timeout) {
        return commandWithProgress(ClusterServiceGrpc.getFailoverMethod(), request, phases, timeout);
    }

    /** Schedules a switchover or a restart, or only checks whether that is possible. {@link #status} lists the schedule. */
    public Outcome<ScheduleEntry> schedule(AddScheduledRequest request, Duration timeout) {
        return command(ScheduleServiceGrpc.getAddScheduledMethod(), request, timeout);
    }

    /** Cancels a scheduled operation, or dismisses its failure. Repeating the request is not an error. */
    public Outcome<ScheduleEntry> cancelScheduled(CancelScheduledRequest request, Duration timeout) {
        return command(ScheduleServiceGrpc.getCancelScheduledMethod(), request, timeout);
    }

    /** Records the revocation of client certificates, or only checks it. {@link #nodeAccess} shows where it is in effect. */
    public Outcome<RevokeAccessReply> revokeAccess(RevokeAccessRequest request, Duration timeout) {
        return command(AccessServiceGrpc.getRevokeAccessMethod(), request, timeout);
    }

    /** Returns the content of a client certificate file that succeeds the caller's, or an empty text if no renewal is due. */
    public Outcome<String> renewCertificate(Duration timeout) {
        return new CoordinatorSearch(channels, endpoints, patience)
                .runWithoutStatus(
                        AccessServiceGrpc.getRenewCertificateMethod(),
                        RenewCertificateRequest.getDefaultInstance(),
                        after(timeout))
                .map(RenewCertificateReply::getFile);
    }

    /** Returns the content of a client certificate file with the role pool, for the name of the calling renewable operator. */
    public Outcome<String> issuePoolCertificate(Duration timeout) {
        return command(
                        AccessServiceGrpc.getIssuePoolCertificateMethod(),
                        IssuePoolCertificateRequest.getDefaultInstance(),
                        timeout)
                .map(IssuePoolCertificateReply::getFile);
    }

    /** Starts, continues or cancels a rotation of the certificate authority. {@link #status} shows its progress. */
    public Outcome<AuthorityRotation> rotateAuthority(RotateAuthorityRequest request, Duration timeout) {
        return command(AccessServiceGrpc.getRotateAuthorityMethod(), request, timeout);
    }

    /** Returns the revocations that each of the given members enforces and its view of a rotation, by member name. */
    public SortedMap<String, Outcome<NodeAccess>> nodeAccess(
            ClusterStatus status, Set<String> nodes, Duration timeout) {
        channels.retryNow();
        return MemberRequests.ask(
                channels,
                AccessServiceGrpc.getGetNodeAccessMethod(),
                GetNodeAccessRequest.getDefaultInstance(),
                MemberRequests.addresses(status, nodes),
                after(timeout));
    }

    /** Disables automatic actions such as failover. The request is refused if the cluster is already paused. */
    public Outcome<PauseState> pause(String requestedBy, Duration timeout) {
        PauseRequest request =
                PauseRequest.newBuilder().setRequestedBy(requestedBy).build();
        return command(ClusterServiceGrpc.getPauseMethod(), request, timeout).map(PauseReply::getPause);
    }

    /**
     * Enables automatic actions again. They take effect when the state becomes RUNNING, which waits for the lease
     * holder's next renewal.
     */
    public Outcome<PauseState> resume(String requestedBy, Duration timeout) {
        ResumeRequest request =
                ResumeRequest.newBuilder().setRequestedBy(requestedBy).build();
        return command(ClusterServiceGrpc.getResumeMethod(), request, timeout).map(ResumeReply::getPause);
    }

    /**
     * Records that PostgreSQL must shut down on all nodes, and returns before it has. Check first that the cluster uses
     * Raft log format 8, because an earlier agent only pauses the cluster.
     */
    public Outcome<PauseState> stop(String requestedBy, boolean isDryRun, Duration timeout) {
        PauseRequest request = PauseRequest.newBuilder()
                .setRequestedBy(requestedBy)
                .setStop(true)
                .setDryRun(isDryRun)
                .build();
        return command(ClusterServiceGrpc.getPauseMethod(), request, timeout).map(PauseReply::getPause);
    }

    /** Ends a {@link #stop}, and returns before the cluster has a primary. */
    public Outcome<PauseState> start(String requestedBy, Duration timeout) {
        ResumeRequest request = ResumeRequest.newBuilder()
                .setRequestedBy(requestedBy)
                .setStart(true)
                .build();
        return command(ClusterServiceGrpc.getResumeMethod(), request, timeout).map(ResumeReply::getPause);
    }

    /**
     * Declares that the host of a paused primary is off, which ends its lease and the pause. Returns Done once that is
     * recorded, without waiting for the election. The agents need several seconds to check that the node is silent.
     */
    public Outcome<DeclareDownReply> declareDown(DeclareDownRequest request, Duration timeout) {
        return command(DeclareDownServiceGrpc.getDeclareDownMethod(), request, timeout);
    }

    /**
     * Detaches the cluster from Quorate, cancels a detach, or only checks whether detaching is possible. Returns Done
     * once the request is recorded.
     */
    public Outcome<ReleaseReply> release(ReleaseRequest request, Duration timeout) {
        return command(ClusterServiceGrpc.getReleaseMethod(), request, timeout);
    }

    /**
     * Adds a member so that its node can join, or only checks whether that is allowed. Returns Done with the recorded
     * member.
     */
    public Outcome<Member> addMember(AddMemberRequest request, Duration timeout) {
        return command(ClusterServiceGrpc.getAddMemberMethod(), request, timeout)
                .map(AddMemberReply::getMember);
    }

    /** Changes the addresses of a stopped member, or only checks whether that is possible. */
    public Outcome<MoveMemberReply> moveMember(MoveMemberRequest request, Duration timeout) {
        return command(ClusterServiceGrpc.getMoveMemberMethod(), request, timeout);
    }

    /** Creates a join token for a member that has not joined yet. The token must be kept as secret as a password. */
    public Outcome<InviteMemberReply> inviteMember(InviteMemberRequest request, Duration timeout) {
        return command(ClusterServiceGrpc.getInviteMemberMethod(), request, timeout);
    }

    /** Removes a node from the cluster, or only checks whether that is possible. */
    public Outcome<RemoveMemberReply> removeMember(RemoveMemberRequest request, Duration timeout) {
        return command(ClusterServiceGrpc.getRemoveMemberMethod(), request, timeout);
    }

    /**
     * Changes the attributes of a member, or only checks whether that is possible. Returns Done with the member as it
     * was or would be recorded.
     */
    public Outcome<Member> changeMember(ChangeMemberRequest request, Duration timeout) {
        return command(ClusterServiceGrpc.getChangeMemberMethod(), request, timeout)
                .map(ChangeMemberReply::getMember);
    }

    /**
     * Asks the agents of the given members to reload the PostgreSQL configuration.
     *
     * @return the outcome on each member, by name
     */
    public SortedMap<String, Outcome<ReloadServerReply>> reload(
            ClusterStatus status, Set<String> nodes, String requestedBy, Duration timeout) {
        ReloadServerRequest request =
                ReloadServerRequest.newBuilder().setRequestedBy(requestedBy).build();
        return MemberRequests.ask(
                channels,
                ClusterServiceGrpc.getReloadServerMethod(),
                request,
                MemberRequests.addresses(status, nodes),
                after(timeout));
    }

    /** Returns one member's report on its host and its PostgreSQL server. */
    public Outcome<CheckNodeReply> check(ClusterStatus status, String node, Duration timeout) {
        return callMember(
                status, node, ClusterServiceGrpc.getCheckNodeMethod(), CheckNodeRequest.getDefaultInstance(), timeout);
    }

    /** Returns what a switchover away from the given primary would lose. An agent of an earlier version reports nothing. */
    public Outcome<SwitchoverLosses> switchoverLosses(ClusterStatus status, String primary, Duration timeout) {
        CheckNodeRequest request =
                CheckNodeRequest.newBuilder().setFindSwitchoverLosses(true).build();
        return callMember(status, primary, ClusterServiceGrpc.getCheckNodeMethod(), request, timeout)
                .map(CheckNodeReply::getSwitchoverLosses);
    }

    /**
     * Asks a member's agent to restart PostgreSQL, or only to check whether it can. Returns Done once the server is
     * running again.
     */
    public Outcome<RestartServerReply> restart(
            ClusterStatus status, String node, RestartServerRequest request, Duration timeout) {
        return callMember(status, node, ClusterServiceGrpc.getRestartServerMethod(), request, timeout);
    }

    /**
     * Asks a standby's agent to rebuild the standby, or only to check whether it can. Returns Done
     * once the rebuild has started.
     */
    public Outcome<ReinitServerReply> reinit(
            ClusterStatus status, String node, ReinitServerRequest request, Duration timeout) {
        var method = ClusterServiceGrpc.getReinitServerMethod();
        if (request.getSource().isEmpty()
                && request.getMaxRate().isEmpty()
                && !request.getInPlace()
                && !request.getDiscardOldData()) {
            return callMember(status, node, method, request, timeout);
        }
        // An earlier agent would ignore the options and clone the primary.
        return callMember(
                        status,
                        node,
                        method,
                        request.toBuilder().setDryRun(true).build(),
                        timeout)
                .then(reply -> {
                    if (!reply.getSupportsOptions()) {
                        return new Outcome.Invalid<>(
                                "the agent of " + node
                                        + " does not support --from, --max-rate and --delta: upgrade it, or omit these options");
                    }
                    if (request.getDiscardOldData() && !reply.getSupportsDiscard()) {
                        return new Outcome.Invalid<>(
                                "the agent of " + node + " does not support --discard-old-data: upgrade it");
                    }
                    return request.getDryRun()
                            ? new Outcome.Done<>(reply)
                            : callMember(status, node, method, request, timeout);
                });
    }

    /**
     * Asks the primary's agent to upgrade its data to another PostgreSQL major version. Returns Done once the primary
     * accepts writes again.
     *
     * @param phases is called at the start of each phase, on the calling thread
     */
    public Outcome<UpgradeProgress> upgrade(
            ClusterStatus status, UpgradeServerRequest request, Consumer<UpgradeProgress> phases, Duration timeout) {
        return upgrade(status, status.getPrimary(), request, phases, timeout);
    }

    /** Sends the request to the given node instead of the primary, as a restore without a primary needs. */
    public Outcome<UpgradeProgress> upgrade(
            ClusterStatus status,
            String node,
            UpgradeServerRequest request,
            Consumer<UpgradeProgress> phases,
            Duration timeout) {
        return MemberRequests.stream(
                channels,
                ClusterServiceGrpc.getUpgradeServerMethod(),
                request,
                MemberRequests.addresses(status, Set.of(node)).values(),
                phases,
                after(timeout));
    }

    public RetainedRequests retained() {
        return new RetainedRequests(channels);
    }

    /** Returns each member's redacted part of a support bundle, by name. This needs no quorum. */
    public SortedMap<String, Outcome<SupportData>> supportData(ClusterStatus status, Duration timeout) {
        Set<String> nodes = status.getMembersList().stream()
                .map(member -> member.getMember().getName())
                .collect(Collectors.toSet());
        return MemberRequests.askEach(
                channels,
                status,
                nodes,
                SupportServiceGrpc.getGetSupportDataMethod(),
                GetSupportDataRequest.getDefaultInstance(),
                timeout);
    }

    /** Returns the requests that promote or demote the cluster through the given voting data node. */
    public StandbyClusterRequests standbyCluster(ClusterStatus status, String node) {
        return new StandbyClusterRequests(channels, status, node);
    }

    /** Asks a member's agent to cancel its operation of the given kind. {@link #status} lists it until it has ended. */
    public Outcome<CancelOperationReply> cancelOperation(
            ClusterStatus status, String node, String kind, String requestedBy, Duration timeout) {
        CancelOperationRequest request = CancelOperationRequest.newBuilder()
                .setKind(kind)
                .setRequestedBy(requestedBy)
                .build();
        return callMember(status, node, ClusterServiceGrpc.getCancelOperationMethod(), request, timeout);
    }

    /**
     * Lists a rolling restart among a member's operations until the calling thread is interrupted.
     *
     * @param listed is called once the operation is listed
     * @return Refused if another operation conflicts with it, or if an operator cancels it
     */
    public Outcome<UpgradeProgress> announceRollingRestart(
            ClusterStatus status,
            String node,
            AnnounceRollingRestartRequest request,
            Runnable listed,
            Duration timeout) {
        return MemberRequests.stream(
                channels,
                ClusterServiceGrpc.getAnnounceRollingRestartMethod(),
                request,
                MemberRequests.addresses(status, Set.of(node)).values(),
                message -> listed.run(),
                after(timeout));
    }

    public BackupQuestions backups() {
        return new BackupQuestions(channels);
    }

    /**
     * Checks whether each of the given nodes can be upgraded. Returns, by node name, Done or Refused with the reasons.
     */
    public SortedMap<String, Outcome<UpgradeProgress>> checkUpgrade(
            ClusterStatus status, Set<String> nodes, UpgradeServerRequest request, Duration timeout) {
        SortedMap<String, Outcome<UpgradeProgress>> answers = MemberRequests.ask(
                channels,
                ClusterServiceGrpc.getUpgradeServerMethod(),
                request,
                MemberRequests.addresses(status, nodes),
                after(timeout));
        nodes.forEach(node ->
                answers.putIfAbsent(node, new Outcome.Unreached<>("the address of the node's agent is unknown")));
        return answers;
    }

    private <Q, P> Outcome<P> callMember(
            ClusterStatus status, String node, MethodDescriptor<Q, P> method, Q request, Duration timeout) {
        SortedMap<String, Outcome<P>> answers = MemberRequests.ask(
                channels, method, request, MemberRequests.addresses(status, Set.of(node)), after(timeout));
        return answers.getOrDefault(node, new Outcome.Unreached<>("the address of the node's agent is unknown"));
    }

    /**
     * Plans a quorum recovery, in which the surviving nodes continue without the lost majority. Nothing is changed.
     * Every survivor must respond, and no lost member may respond.
     *
     * @param status the result of {@link #status}; the request is refused if a majority has confirmed it
     * @param lost the names of the members that are permanently lost
     * @return the outcome, which is never Unknown
     */
    public Outcome<RecoveryPlan> planRecovery(
            ClusterStatus status, SortedSet<String> lost, String requestedBy, Duration timeout) {
        return new RecoveryPlanner(channels, status, lost).plan(requestedBy, after(timeout));
    }

    /**
     * Sends the same recovery order to every survivor. An agent that accepts the order exits, and applies it at its
     * next start.
     *
     * @return the outcome on each survivor, by name
     */
    public SortedMap<String, Outcome<TakeRecoveryOrderReply>> takeRecoveryOrder(
            RecoveryPlan plan, String requestedBy, Duration timeout) {
        TakeRecoveryOrderRequest request = TakeRecoveryOrderRequest.newBuilder()
                .setOrder(plan.best().getOrder())
                .setRequestedBy(requestedBy)
                .build();
        return MemberRequests.ask(
                channels, ClusterServiceGrpc.getTakeRecoveryOrderMethod(), request, plan.survivors(), after(timeout));
    }

    /** Returns a client that contacts only the survivors of the plan. The caller must close it. */
    public ClusterClient ofSurvivors(RecoveryPlan plan) {
        return new ClusterClient(List.copyOf(plan.survivors().values()), Patience.SILENT, access.get());
    }

    @Override
    public void close() {
        channels.close();
    }

    private <Q, P> Outcome<P> queryBest(BestResponseQuery<Q, P> query, Q request, Duration timeout) {
        channels.retryNow();
        return query.run(request, channels, endpoints, after(timeout.dividedBy(2)), after(timeout));
    }

    private <Q, P> Outcome<P> command(MethodDescriptor<Q, P> method, Q request, Duration timeout) {
        return new CoordinatorSearch(channels, endpoints, patience).run(method, request, after(timeout), answer -> {});
    }

    private <Q> Outcome<SwitchoverProgress> commandWithProgress(
            MethodDescriptor<Q, SwitchoverProgress> method,
            Q request,
            Consumer<SwitchoverProgress> phases,
            Duration timeout) {
        Outcome<SwitchoverProgress> outcome =
                new CoordinatorSearch(channels, endpoints, patience).run(method, request, after(timeout), phases);
        if (outcome instanceof Outcome.Done<SwitchoverProgress> done
                && !done.value().getFinished()) {
            return new Outcome.Unknown<>("the agent closed the call without a result after the phase '"
                    + done.value().getPhase() + "'");
        }
        return outcome;
    }

    private static Deadline after(Duration timeout) {
        return Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }
}
