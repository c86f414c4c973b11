package io.quorate.agent.cli;

import io.quorate.agent.adoption.importer.ImportSource;
import io.quorate.agent.adoption.importer.Imported;
import io.quorate.agent.adoption.importer.Migration;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.NodeFile;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code quorate-agent import}, which translates a Patroni or repmgr configuration for Quorate. */
@Command(
        name = "import",
        description =
                "Translate a Patroni or repmgr configuration for Quorate. Print this node's agent configuration file, the commands that apply the cluster-wide settings, and notes on settings that have no direct equivalent. The existing installation is not changed.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent import /etc/patroni/config.yml n1=db1 n2=db2 n3=db3")
final class ImportCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(
            index = "0",
            paramLabel = "FILE",
            description = "Patroni's YAML file, the output of 'patronictl show-config', or repmgr.conf.")
    private Path file = Path.of("");

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "NODE=HOST",
            description = "Name of each other node and the host at which this node reaches it, as for 'init'.")
    private List<String> nodes = new ArrayList<>();

    @Option(
            names = "--witness",
            split = ",",
            paramLabel = "NODE",
            description = "Make these nodes witnesses, which vote but do not run PostgreSQL.")
    private Set<String> witnesses = new HashSet<>();

    @Option(
            names = "--show-config",
            paramLabel = "FILE",
            description =
                    "Read the output of 'patronictl show-config' from this file, and use it instead of bootstrap.dcs, which may be outdated.")
    private @Nullable Path showConfigFile;

    @Option(
            names = "--cluster",
            paramLabel = "NAME",
            description =
                    "Name of the cluster. It cannot be changed later. Default: Patroni's scope, or main for repmgr.")
    private @Nullable String cluster;

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description =
                    "Write the agent configuration to this file instead of printing it. The file must not exist yet.")
    private @Nullable Path output;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    ImportCommand(CliContext context) {
        this.context = context;
    }

    @Override
    public Integer call() {
        PrintWriter err = spec.commandLine().getErr();
        if (cluster != null && !NodeId.isValid(cluster)) {
            throw new ParameterException(
                    spec.commandLine(), "invalid value \"" + cluster + "\" for --cluster: expected " + NodeId.RULE);
        }
        List<NamedHost> named = nodes.stream()
                .map(text -> NamedHost.parse(spec.commandLine(), text))
                .toList();
        try {
            Imported imported = Migration.of(ImportSource.read(file), known(named));
            return print(imported, named).code();
        } catch (ConfigException e) {
            e.problems().forEach(err::println);
            return AgentExit.CONFIGURATION.code();
        } catch (IOException e) {
            err.println("could not write file \"" + output + "\": " + e);
            return AgentExit.PRECONDITION.code();
        }
    }

    private Migration.Options known(List<NamedHost> named) throws ConfigException {
        Path second = showConfigFile;
        return new Migration.Options(
                Optional.ofNullable(cluster),
                named.stream()
                        .map(NamedHost::node)
                        .filter(node -> !witnesses.contains(node.name()))
                        .collect(Collectors.toSet()),
                second == null ? Optional.empty() : Optional.of(ImportSource.read(second)),
                context.environment());
    }

    private AgentExit print(Imported imported, List<NamedHost> named) throws ConfigException, IOException {
        ImportText text = new ImportText(imported, spec.commandLine().getOut());
        if (imported.node().isPresent()) {
            if (!printNode(imported.node().get(), named, text)) {
                return AgentExit.PRECONDITION;
            }
        } else if (output != null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--output requires the configuration file of a node, but \"" + file
                            + "\" does not describe a node");
        }
        text.settings();
        text.remarks();
        return AgentExit.OK;
    }

    /**
     * Prints or writes the agent configuration file, and prints the bootstrap command. Returns false if the output file
     * already exists.
     */
    private boolean printNode(Imported.Node node, List<NamedHost> named, ImportText text)
            throws ConfigException, IOException {
        List<Member> members = members(node, named);
        Path usual = new ConfigOption().path(context.environment()).toAbsolutePath();
        Path target = output == null ? usual : output.toAbsolutePath();
        NodeFile.Locations paths = new PathOptions().at(target, members.get(0));
        String content = new NodeFile(node.cluster(), node.id(), members, Map.of(), paths, node.own()).text();
        check(target, content);
        if (members.size() == 1) {
            warn(file + " does not list the other nodes: add them as arguments, for example n2=db2 n3=db3");
        }
        if (output == null) {
            text.file(content);
        } else if (!write(target, content)) {
            return false;
        }
        text.bootstrapCommand(node, members, target.equals(usual) ? Optional.empty() : Optional.of(target));
        return true;
    }

    private void check(Path target, String content) throws ConfigException {
        try {
            ConfigFile.readForNewNode(target, Optional.of(content), context.environment())
                    .warnings()
                    .forEach(this::warn);
        } catch (ConfigException e) {
            List<String> problems = new ArrayList<>();
            problems.add("the generated agent configuration file is invalid:");
            content.lines().forEach(problems::add);
            problems.addAll(e.problems());
            throw new ConfigException(problems);
        }
    }

    private void warn(String sentence) {
        spec.commandLine().getErr().println("warning: " + sentence);
    }

    /**
     * Returns the members, with this node first. If this node is also named on the command line, that host overrides
     * the imported one.
     */
    private List<Member> members(Imported.Node node, List<NamedHost> named) {
        int port = node.postgres().port();
        NamedHost self = named.stream()
                .filter(each -> each.node().equals(node.id()))
                .findFirst()
                .orElse(new NamedHost(node.id(), node.postgres().host()));
        List<Member> members = new ArrayList<>();
        members.add(member(self, node.priority(), port));
        named.stream()
                .filter(each -> !each.node().equals(node.id()))
                .forEach(each -> members.add(member(each, Member.DEFAULT_PRIORITY, port)));
        return members;
    }

    private Member member(NamedHost named, int priority, int postgresPort) {
        return named.member(
                witnesses.contains(named.node().name()),
                priority,
                NamedHost.RAFT_PORT,
                NamedHost.API_PORT,
                postgresPort);
    }

    private boolean write(Path target, String content) throws IOException {
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            spec.commandLine()
                    .getErr()
                    .println(
                            "file \"" + target + "\" already exists: remove it, or specify another file with --output");
            return false;
        }
        Path directory = Objects.requireNonNull(target.getParent(), "the file has no parent directory");
        // The command may run as root to read protected files, but the agent must be able to read the file that root
        // writes.
        DurableFiles files =
                RunAsOwner.isRoot() ? DurableFiles.ownedBy(FileOwner.of(directory)) : DurableFiles.ofAgent();
        files.write(target, content);
        spec.commandLine().getOut().println("created " + target);
        return true;
    }
}
