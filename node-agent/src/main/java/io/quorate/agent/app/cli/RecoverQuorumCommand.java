package io.quorate.agent.app.cli;

import io.quorate.agent.app.bootstrap.RunningAgents;
import io.quorate.agent.config.AddressEdit;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrders;
import io.quorate.agent.feature.quorumrecovery.RecoveryPlan;
import io.quorate.agent.feature.quorumrecovery.RecoveryRefusal;
import io.quorate.agent.network.transport.LocalTransport;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.pki.IdentityException;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.MalformedInputException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Implements {@code quorate-agent recover-quorum}, which lets the cluster continue after a majority of its voters is
 * permanently lost.
 */
@Command(
        name = "recover-quorum",
        description =
                "Recover the cluster after a majority of its voters is permanently lost. Run this command with --lost on the surviving node that has the most recent Raft log. Then run it on every other surviving node with --order and the plan file that the first run names, and start the agents. Without --confirm, the command only shows what it would do. The agent must be stopped. To change the addresses of all nodes at once, use --move instead of --lost.",
        mixinStandardHelpOptions = true,
        footer = {
            "  quorate-agent recover-quorum --lost n2,n3",
            "  quorate-agent recover-quorum --lost n2,n3 --confirm demo",
            "  quorate-agent recover-quorum --move n1=10.1.0.11,n2=10.1.0.12,n3=10.1.0.13"
        })
final class RecoverQuorumCommand implements Callable<Integer> {
    private final CliContext context;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @ArgGroup
    private PlanSource source = new PlanSource();

    @Option(
            names = "--move",
            split = ",",
            paramLabel = "NODE=HOST",
            description =
                    "New host of a node, which keeps its ports and its data. Separate several nodes with commas, or repeat the option. Cannot be combined with --order.")
    private List<String> moves = new ArrayList<>();

    @Option(
            names = "--damaged",
            split = ",",
            paramLabel = "NODE",
            description =
                    "Comma-separated list of the survivors whose Raft logs are damaged. They keep their data. Cannot be combined with --order.")
    private Set<String> damaged = new TreeSet<>();

    @Option(
            names = "--confirm",
            paramLabel = "CLUSTER",
            description =
                    "Specify the cluster name to confirm that the lost nodes can no longer accept writes, and never will again.")
    private @Nullable String confirmed;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    RecoverQuorumCommand(CliContext context) {
        this.context = context;
    }

    /**
     * The two mutually exclusive ways to obtain a recovery plan: create one from the lost nodes, or read one from a
     * file.
     */
    static final class PlanSource {
        @Option(
                names = "--lost",
                split = ",",
                paramLabel = "NODE",
                description = "Comma-separated list of the lost nodes. All other nodes are treated as survivors.")
        private Set<String> lost = new TreeSet<>();

        @Option(
                names = "--order",
                paramLabel = "FILE",
                description = "Use the recovery plan file that was created on another surviving node.")
        private @Nullable Path order;
    }

    @Override
    public Integer call() throws InterruptedException {
        if (source.order == null && source.lost.isEmpty() && moves.isEmpty() && damaged.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "Missing required argument: specify --lost, --damaged, --move or --order");
        }
        if (source.order != null && !moves.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "--move cannot be combined with --order, which already has the addresses");
        }
        if (source.order != null && !damaged.isEmpty()) {
            throw new ParameterException(spec.commandLine(), "--damaged cannot be combined with --order");
        }
        PrintWriter err = spec.commandLine().getErr();
        Optional<AgentConfig> loaded = config.read(context.environment(), err).map(LoadedConfig::config);
        if (loaded.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        AgentConfig agent = loaded.get();
        if (confirmed != null && !confirmed.equals(agent.cluster())) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"" + confirmed + "\" for --confirm: expected the cluster name \"" + agent.cluster()
                            + "\"");
        }
        try {
            Optional<Integer> exitCodeAsOwner = new RunAsOwner(agent)
                    .runOnAnyNode(
                            config.path(context.environment()),
                            spec.root().commandLine().getParseResult().expandedArgs(),
                            err);
            if (exitCodeAsOwner.isPresent()) {
                return exitCodeAsOwner.get();
            }
            RecoveryOrders work = new RecoveryOrders(agent);
            if (work.isAgentRunning()) {
                err.println("an agent is running for node " + agent.node() + ": stop the agent first");
                return AgentExit.PRECONDITION.code();
            }
            return carryOut(work, order(work), agent);
        } catch (RecoveryRefusal refusal) {
            err.println("could not recover the quorum: " + refusal.getMessage());
            return AgentExit.NOT_FOUNDED.code();
        } catch (ConfigException e) {
            e.problems().forEach(err::println);
            return AgentExit.CONFIGURATION.code();
        } catch (IOException e) {
            err.println("could not update the agent configuration file: " + e);
            return AgentExit.PRECONDITION.code();
        }
    }

    private int carryOut(RecoveryOrders work, RecoveryOrder order, AgentConfig agent)
            throws RecoveryRefusal, ConfigException, IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        new RecoveryPlan(order, agent.node()).lines().forEach(out::println);
        work.check(order);
        boolean hasMoved = MoveCounts.in(order.command().state()).of(agent.node()) > 0;
        AddressEdit edit = AddressEdit.of(
                config.path(context.environment()),
                context.environment(),
                agent,
                hasMoved ? order.members() : agent.members());
        Optional<String> outdated = LocalTransport.outdatedCertificate(edit.config());
        if (outdated.isPresent()
                && !edit.config().self().addresses().equals(agent.self().addresses())) {
            throw new RecoveryRefusal(outdated.get() + ", and repeat this command");
        }
        if (confirmed == null) {
            out.println("Nothing was changed. To proceed, run the same command with --confirm " + agent.cluster());
            return AgentExit.OK.code();
        }
        if (source.order == null) {
            requireStopped(work.possibleQuorum(order), agent);
        }
        if (!context.dataDirectories().killServer(agent)) {
            spec.commandLine()
                    .getErr()
                    .println("could not kill PostgreSQL on " + agent.node() + ": stop the server manually first");
            return AgentExit.PRECONDITION.code();
        }
        edit.write().ifPresent(out::println);
        Path taken = work.accept(order);
        out.println("The recovery plan was accepted. "
                + (source.order == null ? instructionsForOthers(order, agent, taken) : "") + "Start the agent on "
                + agent.node() + (order.survivors().size() > 1 ? " after all survivors have accepted the plan." : "."));
        return AgentExit.OK.code();
    }

    /**
     * Refuses a new order while another survivor is running. That node would fence itself at the first contact with the new
     * Raft group, and would then refuse the order, because its Raft log has advanced.
     */
    private static void requireStopped(List<Member> others, AgentConfig agent)
            throws RecoveryRefusal, InterruptedException {
        if (others.isEmpty()) {
            return;
        }
        List<NodeId> running;
        try {
            running = RunningAgents.among(
                    others, agent, LocalTransport.of(agent, false).connections());
        } catch (IdentityException | IOException e) {
            throw new RecoveryRefusal("could not check whether the other agents are stopped: " + FailureText.of(e));
        }
        if (!running.isEmpty()) {
            throw new RecoveryRefusal(
                    "an agent is still running on "
                            + String.join(
                                    ", ", running.stream().map(NodeId::name).toList())
                            + ": stop the agents on all nodes first. To move one node of a running cluster, use 'clusterctl member move'");
        }
    }

    private static String instructionsForOthers(RecoveryOrder order, AgentConfig agent, Path taken) {
        Set<NodeId> others = new TreeSet<>(order.survivors());
        others.remove(agent.node());
        return others.isEmpty()
                ? ""
                : "Copy " + taken + " to " + others
                        + ", and run this command there: quorate-agent recover-quorum --order FILE --confirm "
                        + agent.cluster() + ". ";
    }

    private RecoveryOrder order(RecoveryOrders work) throws RecoveryRefusal {
        if (source.order == null) {
            Set<NodeId> lost = nodes("--lost", source.lost);
            Map<NodeId, String> hosts = hosts();
            Optional<RecoveryOrder> taken = work.pendingOrder(lost, hosts);
            return taken.isPresent()
                    ? taken.get()
                    : work.create(lost, nodes("--damaged", damaged), hosts, "quorate-agent recover-quorum");
        }
        try {
            return RecoveryOrder.parse(SmallFiles.readString(source.order));
        } catch (MalformedInputException e) {
            throw new RecoveryRefusal("--order: \"" + source.order + "\" is not a text file");
        } catch (IOException e) {
            throw new RecoveryRefusal("--order: could not read file \"" + source.order + "\": " + e);
        } catch (RecoveryRefusal refusal) {
            throw new RecoveryRefusal("--order: " + source.order + ": " + refusal.getMessage());
        }
    }

    private Map<NodeId, String> hosts() {
        Map<NodeId, String> hosts = new TreeMap<>();
        for (String move : moves) {
            NamedHost named = NamedHost.parse(spec.commandLine(), move.strip());
            if (hosts.put(named.node(), named.host()) != null) {
                throw new ParameterException(
                        spec.commandLine(),
                        "invalid value \"" + move + "\" for --move: expected only one host for " + named.node());
            }
        }
        return hosts;
    }

    private Set<NodeId> nodes(String option, Set<String> names) {
        Set<NodeId> nodes = new TreeSet<>();
        for (String name : names) {
            try {
                nodes.add(new NodeId(name.strip()));
            } catch (IllegalArgumentException e) {
                throw new ParameterException(spec.commandLine(), option + ": " + e.getMessage(), e);
            }
        }
        return nodes;
    }
}
