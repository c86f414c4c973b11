package io.quorate.client.cli;

import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Shell;
import io.quorate.client.startup.RehearsalAgent;
import io.quorate.proto.v1.ClusterSettings;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.HealthFigures;
import io.quorate.proto.v1.Lease;
import io.quorate.proto.v1.LeaseFigures;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.NodeRole;
import io.quorate.proto.v1.NodeState;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.Problem;
import io.quorate.proto.v1.StatusSource;
import io.quorate.proto.v1.SyncMember;
import io.quorate.proto.v1.SyncReplication;
import io.quorate.proto.v1.WalPosition;
import java.io.IOException;
import java.security.Provider;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;

/**
 * Runs the most common commands against a fake agent, so that the JVM can record the loaded classes in a class data
 * archive (see {@code libexec/record-classes} in the distribution). This training run needs no cluster and changes
 * nothing.
 */
public final class Rehearsal {
    private static final List<String> COMMANDS = List.of(
            "status",
            "status --output=json",
            "status --output=yaml",
            "version",
            "uri",
            "check quorum primary",
            "--help",
            "status --help",
            "member list",
            "member list --help",
            "--version");

    private Rehearsal() {}

    /** Runs the commands, and exits with the code of the first one that failed, or with 0. */
    public static void main(String[] args) throws IOException {
        loadProviders();
        // The transport initializes TLS even for plaintext connections, which loads most of the classes for TLS.
        int status = run(Shell.ofProcess());
        // This call only adds the stub's classes to the archive.
        PlaintextOnly.install();
        System.exit(status);
    }

    /**
     * Loads all security providers. The JDK instantiates providers one after another until it finds the one for
     * elliptic curves, in an order that differs between recordings.
     */
    private static void loadProviders() {
        ServiceLoader.load(Provider.class).forEach(provider -> {});
    }

    static int run(Shell shell) throws IOException {
        askFollower(shell);
        try (RehearsalAgent agent = new RehearsalAgent(cluster())) {
            return run(shell, agent.endpoint().toString());
        }
    }

    /**
     * Runs the status command against a response that no majority has confirmed, which is usually the first response
     * even in a healthy cluster. The exit code is ignored, because such a response alone is not a success.
     */
    private static void askFollower(Shell shell) throws IOException {
        ClusterStatus partial = cluster().toBuilder()
                .setSource(StatusSource.STATUS_SOURCE_PARTIAL)
                .addMembers(MemberStatus.newBuilder()
                        .setStatus(NodeStatus.newBuilder().setHealth(HealthFigures.getDefaultInstance())))
                .build();
        try (RehearsalAgent agent = new RehearsalAgent(partial)) {
            ClusterctlMain.run(shell, "status", "--timeout=60", "--access=none", "--endpoints=" + agent.endpoint());
        }
    }

    private static int run(Shell shell, String endpoints) {
        Map<String, String> environment = Map.of("CLUSTERCTL_ENDPOINTS", endpoints, "CLUSTERCTL_ACCESS", "none");
        for (String command : COMMANDS) {
            String typed = command + " --timeout=60";
            int status = ClusterctlMain.run(environment, shell.out(), shell.err(), typed.split(" ", -1));
            if (status != ExitCode.OK.number()) {
                return status;
            }
        }
        return ExitCode.OK.number();
    }

    /**
     * Returns the status of a healthy cluster with a primary, a standby and one problem. Every nested message is set,
     * so that its class is loaded.
     */
    private static ClusterStatus cluster() {
        return ClusterStatus.newBuilder()
                .setCluster("rehearsal")
                .setSource(StatusSource.STATUS_SOURCE_QUORUM)
                .setEpoch(1)
                .setPrimary("n1")
                .setPause(PauseState.newBuilder().setKind(PauseState.Kind.KIND_RUNNING))
                .setSettings(ClusterSettings.newBuilder().setDurability(Durability.DURABILITY_QUORUM))
                .setSync(SyncReplication.newBuilder()
                        .setEpoch(1)
                        .setHolder("n1")
                        .addMembers(SyncMember.newBuilder().setNode("n2")))
                .setLease(Lease.newBuilder()
                        .setHolder("n1")
                        .setEpoch(1)
                        .setPosition(WalPosition.newBuilder().setLsn(1)))
                .setLeaseRemainingMs(1)
                .addMembers(member("n1", NodeRole.NODE_ROLE_PRIMARY, NodeState.NODE_STATE_RUNNING))
                .addMembers(member("n2", NodeRole.NODE_ROLE_STANDBY, NodeState.NODE_STATE_STREAMING))
                .addProblems(Problem.newBuilder().setNode("n1").setWhat("none").setRemedy("none"))
                .build();
    }

    private static MemberStatus member(String name, NodeRole role, NodeState state) {
        return MemberStatus.newBuilder()
                .setMember(Member.newBuilder()
                        .setName(name)
                        .setKind(MemberKind.MEMBER_KIND_DATA)
                        .setPostgresAddress(name + ":5432"))
                .setReachable(true)
                .setLagBytes(1)
                .setStatus(NodeStatus.newBuilder()
                        .setRole(role)
                        .setState(state)
                        .setTimeline(1)
                        .setLsn(1)
                        .setAdmitsClients(true)
                        .setLeaseFigures(LeaseFigures.getDefaultInstance()))
                .build();
    }
}
