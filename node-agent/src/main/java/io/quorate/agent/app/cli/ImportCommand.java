package io.quorate.agent.app.cli;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.NodeFile;
import io.quorate.agent.feature.adoption.importer.ImportSource;
import io.quorate.agent.feature.adoption.importer.Imported;
import io.quorate.agent.feature.adoption.importer.Migration;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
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
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code quorate-agent import}, which translates a Patroni or repmgr configuration for Quorate. */
@Command(
        name = "import",
        description =
                "Translate a Patroni or repmgr configuration for Quorate. Run this command on the primary's host, with the files of all nodes, so that each node keeps its tags. Print this node's agent configuration file, the next steps, the settings in which the files disagree, and notes on settings that have no direct equivalent. The existing installation is not changed.",
        mixinStandardHelpOptions = true,
        footer = {
            "  quorate-agent import /etc/patroni/config.yml db2.yml db3.yml",
            "  quorate-agent import db1.yml db2.yml --cluster demo --rename db1=n1,db2=n2",
            "  quorate-agent import /etc/patroni/config.yml n2=db2 n3=db3"
        })
final class ImportCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(
            index = "0",
            paramLabel = "FILE",
            description = "The primary's Patroni YAML file or repmgr.conf, or the output of 'patronictl show-config'.")
    private Path file = Path.of("");

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "FILE|NODE=HOST",
            description =
                    "The file of each other node. NODE=HOST, as for 'init', adds a node that has no file, or replaces the host in its file.")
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

    @Mixin
    private ImportNames names = new ImportNames();

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description =
                    "Write the agent configuration to this file instead of printing it. The file must not exist yet.")
    private @Nullable Path output;

    @Option(
            names = "--settings-commands",
            description =
                    "Also print the commands that set Patroni's parameters, rules and slots in a cluster that does not adopt the server. An adoption takes them over without these commands.")
    private boolean printsAllSettings;

    @Mixin
    private StandbyClusterOptions standby = new StandbyClusterOptions();

    @Option(
            names = "--adopt",
            description =
                    "With --source, keep the existing hosts and data directories. Otherwise, name each new host with NODE=HOST, and run this command on the first.")
    private boolean adopts;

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
                .filter(text -> !isFile(text))
                .map(text -> NamedHost.parse(spec.commandLine(), text))
                .toList();
        if (named.stream().map(NamedHost::node).distinct().count() < named.size()) {
            spec.commandLine().getErr().println("a node is named twice in " + nodes + ": names must be unique");
            return AgentExit.CONFIGURATION.code();
        }
        try {
            Imported imported = Migration.of(ImportSource.read(file), otherFiles(), witnesses, known(named));
            names.requireUnambiguous(spec.commandLine(), imported.nodes(), named, witnesses);
            return print(imported, named).code();
        } catch (ConfigException e) {
            e.problems().forEach(err::println);
            return AgentExit.CONFIGURATION.code();
        } catch (IOException e) {
            err.println("could not write file \"" + output + "\": " + e);
            return AgentExit.PRECONDITION.code();
        }
    }

    /** Returns true if the argument names a file. A word that could be a node name is a file only if it exists. */
    private static boolean isFile(String argument) {
        return (!argument.isEmpty() && Files.exists(Path.of(argument))) || argument.matches("[^=]*[/.][^=]*");
    }

    private List<ImportSource> otherFiles() throws ConfigException {
        List<ImportSource> files = new ArrayList<>();
        for (String argument : nodes) {
            if (isFile(argument)) {
                files.add(ImportSource.read(Path.of(argument)));
            }
        }
        return files;
    }

    private Migration.Options known(List<NamedHost> named) throws ConfigException {
        Path second = showConfigFile;
        return new Migration.Options(
                Optional.ofNullable(cluster),
                names.renames(spec.commandLine()),
                named.stream().map(NamedHost::node).collect(Collectors.toSet()),
                second == null ? Optional.empty() : Optional.of(ImportSource.read(second)),
                context.environment());
    }

    private AgentExit print(Imported imported, List<NamedHost> named) throws ConfigException, IOException {
        ImportText text = new ImportText(imported, spec.commandLine().getOut());
        if (imported.node().isPresent()) {
            if (!printNode(imported.nodes(), named, text)) {
                return AgentExit.PRECONDITION;
            }
        } else if (output != null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--output requires the configuration file of a node, but \"" + file
                            + "\" does not describe a node");
        }
        boolean printsAll = printsAllSettings || imported.node().isEmpty();
        if (printsAll || standby.source(spec.commandLine()).isEmpty()) {
            text.settings(printsAll);
        }
        text.differences();
        text.remarks();
        return AgentExit.OK;
    }

    /**
     * Prints or writes the agent configuration file, and prints the next steps. Returns false if the output file
     * already exists.
     */
    private boolean printNode(List<Imported.Node> imported, List<NamedHost> named, ImportText text)
            throws ConfigException, IOException {
        Imported.Node node = imported.get(0);
        List<Member> members = ImportMembers.of(imported, named, witnesses);
        Set<NodeId> notLoadBalanced = imported.stream()
                .filter(each -> !each.isLoadBalanced())
                .map(Imported.Node::id)
                .collect(Collectors.toSet());
        Path usual = new ConfigOption().path(context.environment()).toAbsolutePath();
        Path target = output == null ? usual : output.toAbsolutePath();
        NodeFile.Locations paths = new PathOptions().at(target, members.get(0));
        NodeFile wanted = new NodeFile(
                        node.cluster(),
                        node.id(),
                        members,
                        Map.of(),
                        paths,
                        settings(imported, named, members),
                        notLoadBalanced)
                .withDefaults(HttpOptions.defaults(members.get(0)));
        String content = NewNodeLog.onThisHost().addTo(wanted, Map.of()).text();
        check(target, content);
        if (members.size() == 1) {
            warn(
                    file
                            + " does not list the other nodes: add their files as arguments, or their names and hosts, for example n2=db2 n3=db3");
        }
        if (output == null) {
            text.file(content, target);
        } else if (!write(target, content)) {
            return false;
        }
        text.nodes(members);
        text.names(node.cluster(), members, output != null);
        Optional<Path> config = target.equals(usual) ? Optional.empty() : Optional.of(target);
        if (standby.source(spec.commandLine()).isPresent()) {
            text.standbySteps(node.cluster(), members, config, adopts);
        } else {
            text.steps(node.cluster(), members, config);
        }
        return true;
    }

    /** Returns the first node's settings. On a new host, the paths and addresses of the old one do not apply. */
    private Map<String, String> settings(List<Imported.Node> imported, List<NamedHost> named, List<Member> members) {
        Map<String, String> own = new TreeMap<>(imported.get(0).own());
        Optional<Source> source = standby.source(spec.commandLine());
        source.map(StandbyClusterOptions::settings).ifPresent(own::putAll);
        if (source.isEmpty() || adopts) {
            return own;
        }
        for (Member member : members) {
            if (source.get().hosts().contains(member.postgresAddress())
                    || imported.stream()
                            .anyMatch(old -> old.postgres().toString().equals(member.postgresAddress()))) {
                throw new ParameterException(
                        spec.commandLine(),
                        member.id() + " would use the source's address " + member.postgresAddress()
                                + ": name its new host with " + member.id()
                                + "=HOST, or add --adopt to migrate in place"
                                + ImportNames.renameHint(member.id(), imported, named, witnesses));
            }
        }
        own.keySet().removeAll(Set.of("postgres.adopt", "postgres.data", "postgres.binaries"));
        for (String setting : List.of("postgres.listen", "listen.http")) {
            own.computeIfPresent(setting, (_, text) -> {
                Address old = Address.parse(text);
                return old.isWildcard() || old.isLoopback()
                        ? text
                        : new Address(ImportMembers.hostOf(members.get(0)), old.port()).toString();
            });
        }
        return own;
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
