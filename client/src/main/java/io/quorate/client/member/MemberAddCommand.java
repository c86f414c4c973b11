package io.quorate.client.member;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.proto.v1.AddMemberRequest;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Lets a new node join. */
@Command(
        name = "add",
        sortOptions = false,
        description = {
            "Lets a new node join. With --host it prints the line that makes a node of its machine; then start its agent there.",
            "Without --host its machine has its configuration and the secrets already, and runs 'quorate-agent join --endpoints'."
        },
        footer = {"  clusterctl member add n4 --host db4", "  clusterctl member add w1 --host db5 --witness"})
final class MemberAddCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NODE", converter = NodeNameConverter.class, description = "Its name.")
    private String node = "";

    @Option(
            names = "--host",
            paramLabel = "HOST",
            description =
                    "Where the others reach it, at the ports that they have; the addresses below are needed for other ones only.")
    private String host = "";

    @Option(names = "--raft", paramLabel = "HOST:PORT", description = "Where its Raft server listens.")
    private String raft = "";

    @Option(names = "--api", paramLabel = "HOST:PORT", description = "Where its agent answers.")
    private String api = "";

    @ArgGroup
    private final Kind kind = new Kind();

    @Option(
            names = "--priority",
            paramLabel = "0-100",
            description = "Among standbys that hold equally much the higher is chosen; 0 is never. Standard: 50.")
    private int priority = 50;

    @Option(
            names = "--in-place-of",
            paramLabel = "NODE",
            converter = NodeNameConverter.class,
            description = "A lost node that leaves the cluster at the same time.")
    private String leaving = "";

    @Option(names = "--dry-run", description = "Only check whether it is possible.")
    private boolean isDryRun;

    /** With or without a database. */
    static final class Kind {
        @Option(names = "--postgres", paramLabel = "HOST:PORT", description = "Where its PostgreSQL listens.")
        private String postgres = "";

        @Option(names = "--witness", description = "It only votes, and has no PostgreSQL.")
        private boolean isWitness;
    }

    MemberAddCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (host.isEmpty()) {
            requireAddresses();
        }
        try (ClusterClient client = invocation.connect()) {
            return (host.isEmpty() ? addConfigured(client) : addInvited(client)).number();
        }
    }

    private void requireAddresses() {
        List<String> missing = new ArrayList<>();
        if (raft.isEmpty()) {
            missing.add("'--raft=HOST:PORT'");
        }
        if (api.isEmpty()) {
            missing.add("'--api=HOST:PORT'");
        }
        if (kind.postgres.isEmpty() && !kind.isWitness) {
            missing.add("'--postgres=HOST:PORT' or '--witness'");
        }
        if (!missing.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "Missing required arguments: " + String.join(", ", missing) + "; or '--host=HOST' in their place");
        }
    }

    private ExitCode addConfigured(ClusterClient client) {
        AddMemberRequest request = request(raft, api, kind.postgres);
        return invocation.report(client.addMember(request, invocation.timeout(TIMEOUT)), member -> {
            invocation.result(() -> MemberText.json(member, isDryRun), () -> MemberText.added(member, isDryRun));
            return ExitCode.OK;
        });
    }

    private ExitCode addInvited(ClusterClient client) {
        return invocation.report(invocation.statusFirst(client, TIMEOUT), status -> {
            UsualPorts ports = UsualPorts.of(status);
            AddMemberRequest request = request(
                    raft.isEmpty() ? ports.raft(host) : raft,
                    api.isEmpty() ? ports.api(host) : api,
                    kind.isWitness ? "" : kind.postgres.isEmpty() ? ports.postgres(host) : kind.postgres);
            return invocation.report(
                    client.addMember(request, invocation.timeout(TIMEOUT)), member -> invite(client, member));
        });
    }

    private ExitCode invite(ClusterClient client, Member member) {
        if (isDryRun) {
            invocation.result(() -> MemberText.json(member, true), () -> MemberText.added(member, true));
            return ExitCode.OK;
        }
        invocation.progress(node + " is a member now, and may join");
        ExitCode invited =
                MemberInviteCommand.invite(invocation, client, node, line -> MemberText.invitedJson(member, line));
        if (invited != ExitCode.OK) {
            // Any other code would say that nothing was added. What is printed here is run by shells: no sentence may
            // stand in the line's place.
            invocation.result(() -> MemberText.json(member, false), () -> "");
            invocation.progress(
                    node + " was added, but the line for its machine could not be made: 'clusterctl member invite "
                            + node + "' prints it");
        }
        return ExitCode.OK;
    }

    private AddMemberRequest request(String raftAddress, String apiAddress, String postgresAddress) {
        return AddMemberRequest.newBuilder()
                .setMember(Member.newBuilder()
                        .setName(node)
                        .setKind(kind.isWitness ? MemberKind.MEMBER_KIND_WITNESS : MemberKind.MEMBER_KIND_DATA)
                        .setRaftAddress(raftAddress)
                        .setApiAddress(apiAddress)
                        .setPostgresAddress(postgresAddress)
                        .setPriority(priority))
                .setInPlaceOf(leaving)
                .setRequestedBy(Requester.name())
                .setDryRun(isDryRun)
                .setNeedsInvitation(!host.isEmpty())
                .build();
    }
}
