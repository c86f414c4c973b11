package io.quorate.agent.app.cli;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.config.NodeFile;
import io.quorate.agent.config.StartChecks;
import io.quorate.agent.os.DurableFiles;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The agent configuration file of a node that is being set up. The file is either still to be written, or already
 * exists and matches. It is written last, after everything else is in place, so that an interrupted run can be
 * repeated.
 */
final class NodeFilePlan {
    private final Path file;
    private final Optional<String> text;
    private final LoadedConfig loaded;

    private NodeFilePlan(Path file, Optional<String> text, LoadedConfig loaded) {
        this.file = file;
        this.text = text;
        this.loaded = loaded;
    }

    /**
     * Validates the intended or existing configuration file without changing anything.
     *
     * @param wanted the content to write if the file does not exist
     * @throws ConfigException if the intended or existing content is invalid
     * @throws NewSecrets.RefusedException if the file exists and belongs to another node
     */
    static NodeFilePlan of(Path file, NodeFile wanted, Map<String, String> environment)
            throws ConfigException, NewSecrets.RefusedException, IOException {
        return of(file, wanted, Map.of(), environment);
    }

    /** Works like {@link #of(Path, NodeFile, Map)} for a joining node, given the settings of an existing node. */
    static NodeFilePlan of(Path file, NodeFile wanted, Map<String, String> offered, Map<String, String> environment)
            throws ConfigException, NewSecrets.RefusedException, IOException {
        Optional<String> text = Files.exists(file)
                ? Optional.empty()
                : Optional.of(NewNodeLog.onThisHost().addTo(wanted, offered).text());
        LoadedConfig loaded = ConfigFile.readForNewNode(file, text, environment);
        AgentConfig config = loaded.config();
        if (!config.cluster().equals(wanted.cluster()) || !config.node().equals(wanted.node())) {
            throw new NewSecrets.RefusedException("configuration file \"" + file + "\" already exists for node "
                    + config.node() + " of cluster " + config.cluster() + ", and will not be replaced by one for node "
                    + wanted.node() + " of cluster " + wanted.cluster() + ". Nothing was changed");
        }
        return new NodeFilePlan(file, text, loaded);
    }

    /**
     * Checks that the configuration lists exactly the given members.
     *
     * @throws NewSecrets.RefusedException if the existing file has different nodes or addresses
     */
    void requireMembers(List<Member> members) throws NewSecrets.RefusedException {
        List<Member> present = config().members();
        for (Member member : members) {
            if (present.stream().noneMatch(known -> isSame(known, member)) || members.size() != present.size()) {
                throw new NewSecrets.RefusedException("configuration file \"" + file
                        + "\" already exists, and its peers do not match the nodes "
                        + members.stream().map(Member::id).map(NodeId::name).toList()
                        + " at the given addresses. Nothing was changed");
            }
        }
    }

    /**
     * Returns the file's entry for the member if it has the same kind and host, and otherwise the member itself. The
     * ports in an existing file may differ between nodes, which the command line cannot express.
     */
    Member withConfiguredPorts(Member member) {
        return config().members().stream()
                .filter(known -> known.id().equals(member.id()) && known.kind() == member.kind())
                .filter(known -> Address.parse(known.apiAddress())
                        .host()
                        .equals(Address.parse(member.apiAddress()).host()))
                .findFirst()
                .orElse(member);
    }

    /** Refuses the sites from the command line if an existing file, which is never changed, has others. */
    void requireSites(Map<String, String> sites) throws NewSecrets.RefusedException {
        for (Member member : config().members()) {
            String site = sites.get(member.id().name());
            if (site != null && !site.equals(member.placement().site())) {
                throw new NewSecrets.RefusedException(
                        "configuration file \"" + file + "\" already exists, and its peer " + member.id()
                                + " does not have 'site: " + site + "'. Nothing was changed");
            }
        }
    }

    private static boolean isSame(Member one, Member other) {
        return one.id().equals(other.id())
                && one.raftAddress().equals(other.raftAddress())
                && one.apiAddress().equals(other.apiAddress())
                && one.postgresAddress().equals(other.postgresAddress());
    }

    AgentConfig config() {
        return loaded.config();
    }

    List<String> warnings() {
        return loaded.warnings();
    }

    /** Returns the warnings about this machine. An existing file has none, because its agent may be using the ports. */
    List<String> machineWarnings() {
        return isNew() ? StartChecks.warnings(config()) : List.of();
    }

    boolean hasValue(String path, String value) {
        return loaded.values().stream()
                .anyMatch(each -> each.path().equals(path) && each.value().equals(value));
    }

    boolean isNew() {
        return text.isPresent();
    }

    /** Writes the file unless it already exists, and returns a status message. */
    String write() throws IOException {
        if (text.isEmpty()) {
            return "kept existing file " + file;
        }
        DurableFiles files = DurableFiles.ofAgent();
        files.makeDirectory(
                Objects.requireNonNull(file.toAbsolutePath().getParent(), "the file has no parent directory"));
        files.write(file, text.get());
        return "created " + file;
    }
}
