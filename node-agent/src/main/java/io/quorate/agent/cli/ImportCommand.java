package io.quorate.agent.cli;

import io.quorate.agent.adoption.importer.ForeignText;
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

/** {@code quorate-agent import}: what Patroni or repmgr was told, for Quorate. */
@Command(
        name = "import",
        description =
                "Reads the configuration of Patroni or repmgr, and prints what does the same here: this node's file, the commands"
                        + " that give the cluster its settings, and what takes the place of the rest. Changes nothing.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent import /etc/patroni/config.yml n1=db1 n2=db2 n3=db3")
final class ImportCommand implements Callable<Integer> {
    private final Surroundings surroundings;

    @Parameters(
            index = "0",
            paramLabel = "FILE",
            description = "Patroni's YAML file, what 'patronictl show-config' prints, or repmgr.conf.")
    private Path file = Path.of("");

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "NODE=HOST",
            description = "The other nodes, and where this one reaches them, as for 'init'.")
    private List<String> nodes = new ArrayList<>();

    @Option(
            names = "--witness",
            split = ",",
            paramLabel = "NODE",
            description = "Nodes that only vote, and have no PostgreSQL.")
    private Set<String> witnesses = new HashSet<>();

    @Option(
            names = "--show-config",
            paramLabel = "FILE",
            description =
                    "What 'patronictl show-config' prints: it counts in the place of bootstrap.dcs, which may be outdated.")
    private @Nullable Path shown;

    @Option(
            names = "--cluster",
            paramLabel = "NAME",
            description = "The cluster's name, for ever. Default: Patroni's scope; main for repmgr, which has none.")
    private @Nullable String cluster;

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description = "Write this node's file there, where nothing is yet, in the place of printing it.")
    private @Nullable Path output;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    ImportCommand(Surroundings surroundings) {
        this.surroundings = surroundings;
    }

    @Override
    public Integer call() {
        PrintWriter err = spec.commandLine().getErr();
        if (cluster != null && !NodeId.isValid(cluster)) {
            throw new ParameterException(
                    spec.commandLine(), "--cluster is '" + cluster + "': allowed is " + NodeId.RULE);
        }
        List<NamedHost> named = nodes.stream()
                .map(text -> NamedHost.parse(spec.commandLine(), text))
                .toList();
        try {
            Imported imported = Migration.of(ForeignText.read(file), known(named));
            return print(imported, named).code();
        } catch (ConfigException e) {
            e.problems().forEach(err::println);
            return AgentExit.CONFIGURATION.code();
        } catch (IOException e) {
            err.println(output + " cannot be written: " + e);
            return AgentExit.PRECONDITION.code();
        }
    }

    private Migration.Known known(List<NamedHost> named) throws ConfigException {
        Path second = shown;
        return new Migration.Known(
                Optional.ofNullable(cluster),
                named.stream()
                        .map(NamedHost::node)
                        .filter(node -> !witnesses.contains(node.name()))
                        .collect(Collectors.toSet()),
                second == null ? Optional.empty() : Optional.of(ForeignText.read(second)),
                surroundings.environment());
    }

    private AgentExit print(Imported imported, List<NamedHost> named) throws ConfigException, IOException {
        ImportText text = new ImportText(imported, spec.commandLine().getOut());
        if (imported.node().isPresent()) {
            if (!printNode(imported.node().get(), named, text)) {
                return AgentExit.PRECONDITION;
            }
        } else if (output != null) {
            throw new ParameterException(
                    spec.commandLine(), "--output: " + file + " is about no node: allowed is a node's own file");
        }
        text.settings();
        text.remarks();
        return AgentExit.OK;
    }

    /** False when its file is there already. */
    private boolean printNode(Imported.Node node, List<NamedHost> named, ImportText text)
            throws ConfigException, IOException {
        List<Member> members = members(node, named);
        Path usual = new ConfigOption().path(surroundings.environment()).toAbsolutePath();
        Path target = output == null ? usual : output.toAbsolutePath();
        NodeFile.Places places = new PlacesOptions().at(target, members.get(0));
        String content = new NodeFile(node.cluster(), node.id(), members, Map.of(), places, node.own()).text();
        check(target, content);
        if (members.size() == 1) {
            warn(file + " does not name the other nodes: add them, such as n2=db2 n3=db3");
        }
        if (output == null) {
            text.file(content);
        } else if (!write(target, content)) {
            return false;
        }
        text.founding(node, members, target.equals(usual) ? Optional.empty() : Optional.of(target));
        return true;
    }

    private void check(Path target, String content) throws ConfigException {
        try {
            ConfigFile.readAhead(target, Optional.of(content), surroundings.environment())
                    .warnings()
                    .forEach(this::warn);
        } catch (ConfigException e) {
            List<String> problems = new ArrayList<>();
            problems.add("this would be the agent's file, and an agent refuses it:");
            content.lines().forEach(problems::add);
            problems.addAll(e.problems());
            throw new ConfigException(problems);
        }
    }

    private void warn(String sentence) {
        spec.commandLine().getErr().println("warning: " + sentence);
    }

    /** This node first. Whoever names it, too, knows better where it is. */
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
                    .println(target + " is there already: remove it, or name another one with --output");
            return false;
        }
        Path directory = Objects.requireNonNull(target.getParent(), "a file lies in a directory");
        // Root reads what others may not, and the agent has to read what root writes.
        DurableFiles files =
                OwnersProgram.isRoot() ? DurableFiles.ownedBy(FileOwner.of(directory)) : DurableFiles.ofAgent();
        files.write(target, content);
        spec.commandLine().getOut().println("made " + target);
        return true;
    }
}
