package io.quorate.agent.transport;

import static io.quorate.agent.pki.Caller.Role.INVITED;
import static io.quorate.agent.pki.Caller.Role.NODE;
import static io.quorate.agent.pki.Caller.Role.OPERATOR;
import static io.quorate.agent.pki.Caller.Role.VIEWER;

import io.quorate.agent.pki.Caller.Role;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.PoolServiceGrpc;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Which role may call what. What is not named here is refused to everybody. */
final class Permissions {
    private static final Map<String, Set<Role>> ALLOWED = new HashMap<>();

    static {
        allow(EnumSet.of(NODE), PeerServiceGrpc.SERVICE_NAME, List.of("Probe", "Propose", "Report"));
        allow(
                EnumSet.of(NODE, OPERATOR, VIEWER),
                ClusterServiceGrpc.SERVICE_NAME,
                List.of(
                        "GetStatus",
                        "GetHistory",
                        "GetDecisions",
                        "ExplainNode",
                        "GetSettings",
                        "GetVersion",
                        "CheckNode",
                        "GetBackups"));
        allow(EnumSet.of(NODE, INVITED), ClusterServiceGrpc.SERVICE_NAME, List.of("Join"));
        // Also asked by the coordinator, of each node.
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
                        "RemoveMember",
                        "ChangeMember",
                        "ChangeSettings",
                        "ReloadServer",
                        "RestartServer",
                        "ReinitServer",
                        "UpgradeServer",
                        "RunBackup",
                        "PlanRecovery",
                        "TakeRecoveryOrder"));
    }

    static {
        // A switchover waits for who follows, and a viewer changes nothing.
        allow(EnumSet.of(OPERATOR), PoolServiceGrpc.SERVICE_NAME, List.of("FollowPrimary"));
    }

    private Permissions() {}

    private static void allow(Set<Role> roles, String service, List<String> methods) {
        methods.forEach(method -> ALLOWED.put(service + "/" + method, roles));
    }

    /** @param method with its service, as gRPC names it; nobody may call one that is not known */
    static Set<Role> of(String method) {
        return ALLOWED.getOrDefault(method, Set.of());
    }

    static Set<String> known() {
        return Set.copyOf(ALLOWED.keySet());
    }
}
