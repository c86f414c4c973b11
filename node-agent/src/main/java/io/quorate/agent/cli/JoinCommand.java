package io.quorate.agent.cli;

import io.quorate.agent.bootstrap.JoinQuestion;
import io.quorate.agent.bootstrap.JoinRefusal;
import io.quorate.agent.bootstrap.Joining;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.pki.Invitation;
import io.quorate.agent.pki.InvitationException;
import io.quorate.agent.transport.OwnTransport;
import io.quorate.consensus.model.Member;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code quorate-agent join}: makes this node ready for its first start in a cluster that is there, or is being founded. */
@Command(
        name = "join",
        description =
                "Makes this machine a node of a cluster that has invited it, by the line that 'quorate-agent init', 'clusterctl member add'"
                        + " or 'member invite' has printed. Start its agent afterwards: it clones the primary's data and becomes a voter by"
                        + " itself. With --endpoints it needs no invitation: this node's file and secrets are there already.",
        mixinStandardHelpOptions = true,
        footer = {"  quorate-agent join db1:7401 n2.20810...", "  quorate-agent join --endpoints db1:7401,db2:7401"})
final class JoinCommand implements Callable<Integer> {
    private final Surroundings surroundings;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Mixin
    private PlacesOptions places = new PlacesOptions();

    @Parameters(index = "0", arity = "0..1", paramLabel = "HOST:PORT", description = "The agent that has invited.")
    private @Nullable String host;

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "INVITATION",
            description =
                    "As secret as a password; - reads it from standard input, where other users of the machine do not see it.")
    private List<String> invitation = new ArrayList<>();

    @Option(
            names = "--endpoints",
            split = ",",
            paramLabel = "HOST:PORT",
            description = "Where agents of the cluster answer, as for clusterctl; separated by commas.")
    private List<String> endpoints = new ArrayList<>();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private JoinCommand(Surroundings surroundings) {
        this.surroundings = surroundings;
    }

    /** A part of an invitation may begin like an option, and must not stand in a message about unknown ones. */
    static CommandLine of(Surroundings surroundings) {
        return new CommandLine(new JoinCommand(surroundings))
                .setUnmatchedOptionsArePositionalParams(true)
                .setPosixClusteredShortOptionsAllowed(false);
    }

    @Override
    public Integer call() {
        PrintWriter err = spec.commandLine().getErr();
        try {
            Optional<Integer> ofOwner = OwnersProgram.runNew(
                    config.path(surroundings.environment()),
                    spec.root().commandLine().getParseResult().originalArgs(),
                    err);
            if (ofOwner.isPresent()) {
                return ofOwner.get();
            }
            return (host == null ? joinByFiles() : joinByInvitation(host)).code();
        } catch (JoinRefusal refusal) {
            err.println("cannot join: " + refusal.getMessage());
            return AgentExit.NOT_FOUNDED.code();
        } catch (IdentityException | IOException unusable) {
            err.println("cannot join: " + unusable.getMessage());
            return AgentExit.PRECONDITION.code();
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            return AgentExit.PRECONDITION.code();
        }
    }

    private AgentExit joinByInvitation(String member)
            throws JoinRefusal, IdentityException, IOException, InterruptedException {
        if (!endpoints.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "--endpoints does without an invitation: allowed is one of both");
        }
        if (member.startsWith("-")) {
            throw new ParameterException(spec.commandLine(), "Unknown option: '" + member + "'");
        }
        Address address = host(member);
        try {
            Invitation read = readInvitation();
            Path file = config.path(surroundings.environment()).toAbsolutePath();
            return new InvitedJoin(
                            surroundings,
                            places,
                            file,
                            spec.commandLine().getOut(),
                            spec.commandLine().getErr())
                    .run(address, read);
        } catch (InvitationException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        }
    }

    private Invitation readInvitation() throws InvitationException, IOException {
        if (invitation.equals(List.of("-"))) {
            return Invitation.parse(surroundings.input().get());
        }
        if (invitation.size() > 1 && isInvitation(invitation.get(0))) {
            throw new ParameterException(
                    spec.commandLine(), "Unknown option or argument after the invitation: '" + invitation.get(1) + "'");
        }
        return Invitation.parse(String.join(" ", invitation));
    }

    private static boolean isInvitation(String text) {
        try {
            return !Invitation.parse(text).text().isEmpty();
        } catch (InvitationException e) {
            return false;
        }
    }

    private AgentExit joinByFiles() throws JoinRefusal, IdentityException, IOException, InterruptedException {
        if (endpoints.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "Missing required option: '--endpoints=HOST:PORT', or HOST:PORT INVITATION in its place");
        }
        if (!places.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "with --endpoints this node's file says where things are: allowed is --config");
        }
        List<Address> members =
                endpoints.stream().map(text -> address("--endpoints", text)).toList();
        Optional<AgentConfig> loaded = config.read(
                        surroundings.environment(), spec.commandLine().getErr())
                .map(LoadedConfig::config);
        if (loaded.isEmpty()) {
            return AgentExit.CONFIGURATION;
        }
        AgentConfig agent = loaded.get();
        Joining joining = new Joining(agent);
        joining.check();
        OwnTransport transport = OwnTransport.ofJoining(agent, members);
        Member member = joining.take(
                new JoinQuestion(agent.cluster(), agent.node().name(), members, transport.connections()).ask(),
                members);
        spec.commandLine().getOut().println(member.id() + " may join cluster " + agent.cluster() + ": start its agent");
        return AgentExit.OK;
    }

    /** What was typed is not repeated: it may be the invitation. */
    private Address host(String typed) {
        try {
            return Address.parse(typed.strip());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "HOST:PORT: what stands first is no address: allowed is the line as it was printed, such as"
                            + " 'quorate-agent join db1:7401 INVITATION'");
        }
    }

    private Address address(String what, String text) {
        try {
            return Address.parse(text.strip());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), what + ": " + e.getMessage(), e);
        }
    }
}
