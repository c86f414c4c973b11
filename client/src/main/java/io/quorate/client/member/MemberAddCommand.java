package io.quorate.client.member;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.SourceOptions;
import io.quorate.common.CloneOptions;
import io.quorate.proto.v1.AddMemberRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Adds a member, so that a new node can join the cluster. */
@Command(
        name = "add",
        sortOptions = false,
        description = {
            "Add a node to the cluster. With --host, print the join command to run on the new machine before you start its agent.",
            "Without --host, the machine must already have its configuration and the secrets, and joins with 'quorate-agent join --endpoints'."
        },
        footer = {"  clusterctl member add n4 --host db4", "  clusterctl member add w1 --host db5 --witness"})
final class MemberAddCommand implements Callable<Integer> {
    private static final int DEFAULT_PRIORITY = 50;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NODE", converter = NodeNameConverter.class, description = "Name of the new node.")
    private String node = "";

    @Option(
            names = "--host",
            paramLabel = "HOST",
            description =
                    "Host name of the node. It uses the same ports as the other members, unless you specify the addresses below.")
    private String host = "";

    @Option(names = "--raft", paramLabel = "HOST:PORT", description = "Address of the node's Raft server.")
    private String raft = "";

    @Option(names = "--api", paramLabel = "HOST:PORT", description = "Address of the node's agent API.")
    private String api = "";

    @ArgGroup
    private final Kind kind = new Kind();

    @Option(
            names = "--priority",
            paramLabel = "0-100",
            description =
                    "Failover priority. Among standbys with the same WAL, the highest is promoted; 0 means never. Default: 50.")
    private @Nullable Integer priority;

    @Option(names = "--site", paramLabel = "SITE", description = "Data center of the node.")
    private String site = "";

    @Option(
            names = "--upstream",
            paramLabel = "NODE",
            converter = NodeNameConverter.class,
            description = "Stream from this standby whenever it is available.")
    private String upstream = "";

    @Option(
            names = "--non-voting",
            description = "Add a read replica, which does not vote, is never promoted and never blocks a commit.")
    private boolean isNonVoting;

    @Option(
            names = "--in-place-of",
            paramLabel = "NODE",
            converter = NodeNameConverter.class,
            description = "Remove this lost node from the cluster at the same time.")
    private String leaving = "";

    @Mixin
    private final SourceOptions source = new SourceOptions();

    @Option(names = "--dry-run", description = "Only check whether the operation is possible.")
    private boolean isDryRun;

    /** The options that select a data node or a witness. */
    static final class Kind {
        @Option(
                names = "--postgres",
                paramLabel = "HOST:PORT",
                description = "Address of the node's PostgreSQL server.")
        private String postgres = "";

        @Option(names = "--witness", description = "Add a witness, which only votes and has no PostgreSQL server.")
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
            boolean hasPlacement = isNonVoting || !site.isEmpty() || !upstream.isEmpty();
            return FormatWait.ifSitesAreUsed(
                            hasPlacement,
                            invocation,
                            client,
                            () -> host.isEmpty() ? addConfigured(client) : addWithJoinToken(client))
                    .number();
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
                    "Missing required arguments: " + String.join(", ", missing) + "; or specify '--host=HOST' instead");
        }
    }

    private ExitCode addConfigured(ClusterClient client) {
        if (source.read(false).equals(CloneOptions.DEFAULT)) {
            return add(client);
        }
        return invocation.report(checkedStatus(client), status -> add(client));
    }

    private Outcome<ClusterStatus> checkedStatus(ClusterClient client) {
        return invocation
                .statusFirst(client, TIMEOUT)
                .then(status -> source.checkForJoin(client, status, node, kind.isWitness, invocation.timeout(TIMEOUT))
                        .map(options -> status));
    }

    private ExitCode add(ClusterClient client) {
        AddMemberRequest request = request(raft, api, kind.postgres);
        return invocation.report(send(client, request), member -> {
            invocation.result(
                    () -> MemberText.json(member, isDryRun, source.read(false)),
                    () -> MemberText.added(member, isDryRun, source.read(false)));
            return ExitCode.OK;
        });
    }

    private ExitCode addWithJoinToken(ClusterClient client) {
        return invocation.report(checkedStatus(client), status -> {
            MemberPorts ports = MemberPorts.of(status);
            AddMemberRequest request = request(
                    raft.isEmpty() ? ports.raft(host) : raft,
                    api.isEmpty() ? ports.api(host) : api,
                    kind.isWitness ? "" : kind.postgres.isEmpty() ? ports.postgres(host) : kind.postgres);
            return invocation.report(send(client, request), member -> invite(client, member));
        });
    }

    private ExitCode invite(ClusterClient client, Member member) {
        if (isDryRun) {
            invocation.result(
                    () -> MemberText.json(member, true, source.read(false)),
                    () -> MemberText.added(member, true, source.read(false)));
            return ExitCode.OK;
        }
        invocation.progress(node + " is now a member and can join");
        ExitCode invited = MemberInviteCommand.invite(
                invocation, client, node, source.read(false), line -> MemberText.invitedJson(member, line));
        if (invited != ExitCode.OK) {
            // Exit with OK, because any other code would mean that nothing was added. Shells execute this output, so
            // print nothing in place of the join command.
            invocation.result(() -> MemberText.json(member, false, source.read(false)), () -> "");
            invocation.progress(
                    node + " was added, but its join command could not be created: run 'clusterctl member invite "
                            + node + source.read(false).arguments() + "' to print it");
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
                        .setPriority(priority != null ? priority : isNonVoting ? 0 : DEFAULT_PRIORITY)
                        .setNeverAcknowledges(isNonVoting)
                        .setNonVoting(isNonVoting)
                        .setSite(site)
                        .setUpstream(upstream))
                .setInPlaceOf(leaving)
                .setRequestedBy(Requester.name())
                .setDryRun(isDryRun)
                .setNeedsInvitation(!host.isEmpty())
                .build();
    }

    private Outcome<Member> send(ClusterClient client, AddMemberRequest request) {
        return StoppedMemberWait.send(
                invocation, client, request.getInPlaceOf(), TIMEOUT, timeout -> client.addMember(request, timeout));
    }
}
