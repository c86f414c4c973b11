package io.quorate.agent.network.transport;

import static io.quorate.agent.pki.Caller.Role.INVITED;
import static io.quorate.agent.pki.Caller.Role.NODE;
import static io.quorate.agent.pki.Caller.Role.OPERATOR;
import static io.quorate.agent.pki.Caller.Role.POOL;
import static io.quorate.agent.pki.Caller.Role.VIEWER;

import io.quorate.agent.pki.Caller.Role;
import io.quorate.proto.v1.AccessServiceGrpc;
import io.quorate.proto.v1.AgentRestartServiceGrpc;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.DeclareDownServiceGrpc;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.PoolServiceGrpc;
import io.quorate.proto.v1.RetainedServiceGrpc;
import io.quorate.proto.v1.RewindSourceServiceGrpc;
import io.quorate.proto.v1.ScheduleServiceGrpc;
import io.quorate.proto.v1.StandbyClusterServiceGrpc;
import io.quorate.proto.v1.StandbyImageServiceGrpc;
import io.quorate.proto.v1.SupportServiceGrpc;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Defines which roles may call which gRPC methods. A method that is not listed here is denied to all callers. */
final class Permissions {
    private static final Map<String, Set<Role>> ALLOWED = new HashMap<>();

    static {
        allow(EnumSet.of(NODE), PeerServiceGrpc.SERVICE_NAME, List.of("Probe", "Propose", "Report", "StreamReports"));
        allow(EnumSet.of(NODE), AgentRestartServiceGrpc.SERVICE_NAME, List.of("AnnounceRestart"));
        allow(EnumSet.of(NODE), StandbyImageServiceGrpc.SERVICE_NAME, List.of("ReadImage"));
        allow(EnumSet.of(NODE), RewindSourceServiceGrpc.SERVICE_NAME, List.of("ExplainGaps"));
        allow(EnumSet.of(NODE), DeclareDownServiceGrpc.SERVICE_NAME, List.of("ProbeMember"));
        allow(EnumSet.of(OPERATOR), DeclareDownServiceGrpc.SERVICE_NAME, List.of("DeclareDown"));
        allow(EnumSet.of(OPERATOR), StandbyClusterServiceGrpc.SERVICE_NAME, List.of("Promote", "Demote", "Forget"));
        allow(EnumSet.of(OPERATOR), ScheduleServiceGrpc.SERVICE_NAME, List.of("AddScheduled", "CancelScheduled"));
        allow(
                EnumSet.of(OPERATOR),
                AccessServiceGrpc.SERVICE_NAME,
                List.of("RevokeAccess", "RotateAuthority", "IssuePoolCertificate"));
        allow(EnumSet.of(OPERATOR, POOL), AccessServiceGrpc.SERVICE_NAME, List.of("RenewCertificate"));
        allow(EnumSet.of(NODE, OPERATOR, VIEWER), AccessServiceGrpc.SERVICE_NAME, List.of("GetNodeAccess"));
        allow(EnumSet.of(NODE), AccessServiceGrpc.SERVICE_NAME, List.of("StoreAuthority", "ApplyRotationStep"));
        allow(
                EnumSet.of(NODE, OPERATOR, VIEWER),
                ClusterServiceGrpc.SERVICE_NAME,
                List.of(
                        "GetStatus",
                        "GetHistory",
                        "GetDecisions",
                        "ExplainNode",
                        "ExplainLoss",
                        "GetSettings",
                        "GetPolicyHistory",
                        "GetVersion",
                        "CheckNode",
                        "GetBackups"));
        allow(EnumSet.of(OPERATOR, VIEWER), RetainedServiceGrpc.SERVICE_NAME, List.of("GetRetained"));
        allow(EnumSet.of(OPERATOR), RetainedServiceGrpc.SERVICE_NAME, List.of("DeleteRetained"));
        allow(EnumSet.of(OPERATOR), SupportServiceGrpc.SERVICE_NAME, List.of("GetSupportData"));
        allow(EnumSet.of(NODE, INVITED), ClusterServiceGrpc.SERVICE_NAME, List.of("Join"));
        // The coordinator also calls this method on each node.
        allow(EnumSet.of(NODE, OPERATOR), ClusterServiceGrpc.SERVICE_NAME, List.of("TrySettings"));
        allow(
                EnumSet.of(OPERATOR),
                ClusterServiceGrpc.SERVICE_NAME,
                List.of(
                        "Switchover",
                        "Failover",
                        "Pause",
                        "Resume",
                        "Release",
                        "AddMember",
                        "InviteMember",
                        "MoveMember",
                        "RemoveMember",
                        "ChangeMember",
                        "ChangeSettings",
                        "ChangePolicy",
                        "ReloadServer",
                        "RestartServer",
                        "ReinitServer",
                        "UpgradeServer",
                        "RunBackup",
                        "CancelOperation",
                        "AnnounceRollingRestart",
                        "PlanRecovery",
                        "TakeRecoveryOrder"));
    }

    static {
        // A switchover waits for the pools that follow the primary, so a viewer, who must not affect the cluster, may
        // not call this.
        allow(EnumSet.of(OPERATOR, POOL), PoolServiceGrpc.SERVICE_NAME, List.of("FollowPrimary"));
    }

    private Permissions() {}

    private static void allow(Set<Role> roles, String service, List<String> methods) {
        methods.forEach(method -> ALLOWED.put(service + "/" + method, roles));
    }

    /**
     * Returns the roles that may call the method. The set is empty for an unknown method.
     *
     * @param method the full gRPC method name, including the service
     */
    static Set<Role> of(String method) {
        return ALLOWED.getOrDefault(method, Set.of());
    }

    static Set<String> known() {
        return Set.copyOf(ALLOWED.keySet());
    }
}
