package io.quorate.client.member;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.output.JsonText;
import io.quorate.common.ShellAddress;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MoveMemberReply;
import io.quorate.proto.v1.MoveMemberRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Changes the addresses of a member, which keeps its name and its data. */
@Command(
        name = "move",
        sortOptions = false,
        description = {
            "Change the addresses of a stopped node, and print the command to run on it before you start its agent. The node keeps its data.",
            "To change the addresses of all nodes at once, use 'quorate-agent recover-quorum --move'."
        },
        footer = {"  clusterctl member move n3 --host 10.1.0.13", "  clusterctl member move n3 --postgres db3:5433"})
final class MemberMoveCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NODE", converter = NodeNameConverter.class, description = "Name of the node.")
    private String node = "";

    @Option(
            names = "--host",
            paramLabel = "HOST",
            description =
                    "New host name or IP address. The node keeps its ports, unless you specify the addresses below.")
    private String host = "";

    @Option(names = "--raft", paramLabel = "HOST:PORT", description = "New address of the node's Raft server.")
    private String raft = "";

    @Option(names = "--api", paramLabel = "HOST:PORT", description = "New address of the node's agent API.")
    private String api = "";

    @Option(
            names = "--postgres",
            paramLabel = "HOST:PORT",
            description = "New address of the node's PostgreSQL server.")
    private String postgres = "";

    @Option(names = "--dry-run", description = "Only check whether the operation is possible.")
    private boolean isDryRun;

    MemberMoveCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (Stream.of(host, raft, api, postgres).allMatch(String::isEmpty)) {
            throw new ParameterException(
                    spec.commandLine(), "the new address is missing: specify --host, --raft, --api or --postgres");
        }
        MoveMemberRequest request = MoveMemberRequest.newBuilder()
                .setNode(node)
                .setHost(host)
                .setRaftAddress(raft)
                .setApiAddress(api)
                .setPostgresAddress(postgres)
                .setRequestedBy(Requester.name())
                .setDryRun(isDryRun)
                .build();
        try (ClusterClient client = invocation.connect()) {
            Outcome<MoveMemberReply> outcome = FormatWait.await(invocation, client)
                    .then(status -> StoppedMemberWait.send(
                            invocation, client, node, TIMEOUT, timeout -> client.moveMember(request, timeout)));
            return invocation.report(outcome, this::print).number();
        }
    }

    private ExitCode print(MoveMemberReply reply) {
        Member member = reply.getMember();
        String addresses = "raft " + member.getRaftAddress() + ", api " + member.getApiAddress()
                + (member.getPostgresAddress().isEmpty() ? "" : ", postgres " + member.getPostgresAddress());
        if (isDryRun) {
            invocation.result(
                    () -> json(member, Optional.empty()),
                    () -> node + " can be moved to " + addresses + "; nothing was changed\n");
            return ExitCode.OK;
        }
        String line = "quorate-agent join --moved --endpoints " + ShellAddress.of(reply.getEndpoint());
        invocation.progress(node + " now has the addresses " + addresses);
        invocation.result(() -> json(member, Optional.of(line)), () -> line + "\n");
        invocation.progress("Run this command on the machine that has the new addresses, then start its agent");
        return ExitCode.OK;
    }

    private String json(Member member, Optional<String> line) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("member", member.getName());
            fields.field("raft_incarnation", member.getRaftIncarnation());
            fields.field("raft", member.getRaftAddress());
            fields.field("api", member.getApiAddress());
            fields.field("postgres", member.getPostgresAddress());
            fields.field("changed", !isDryRun);
            fields.text("join", line);
        }));
    }
}
