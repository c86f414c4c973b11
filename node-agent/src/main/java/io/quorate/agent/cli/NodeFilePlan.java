package io.quorate.agent.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.config.NodeFile;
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
 * The agent's file of a node that is being made: one that is still to be written, or one that is there and says the same. It is written last, when all
 * else is in place, so that a run which was broken off can be repeated.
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
     * Changes nothing.
     *
     * @param wanted what the file says if it is not there
     * @throws ConfigException if it would be wrong, or is
     * @throws NewSecrets.RefusedException if it is there, and another node's
     */
    static NodeFilePlan of(Path file, NodeFile wanted, Map<String, String> environment)
            throws ConfigException, NewSecrets.RefusedException {
        Optional<String> text = Files.exists(file) ? Optional.empty() : Optional.of(wanted.text());
        LoadedConfig loaded = ConfigFile.readAhead(file, text, environment);
        AgentConfig config = loaded.config();
        if (!config.cluster().equals(wanted.cluster()) || !config.node().equals(wanted.node())) {
            throw new NewSecrets.RefusedException(file + " is there already, for node " + config.node() + " of cluster "
                    + config.cluster() + ": it is not replaced by one for node " + wanted.node() + " of cluster "
                    + wanted.cluster()
                    + ". Nothing was changed");
        }
        return new NodeFilePlan(file, text, loaded);
    }

    /** @throws NewSecrets.RefusedException if the file that is there has other nodes, or other addresses of them */
    void requireMembers(List<Member> members) throws NewSecrets.RefusedException {
        List<Member> present = config().members();
        for (Member member : members) {
            if (present.stream().noneMatch(known -> isSame(known, member)) || members.size() != present.size()) {
                throw new NewSecrets.RefusedException(file + " is there already, and its peers are others than "
                        + members.stream().map(Member::id).map(NodeId::name).toList()
                        + " at the addresses that were given. Nothing was changed");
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

    boolean isNew() {
        return text.isPresent();
    }

    /** Returns a sentence about it. */
    String write() throws IOException {
        if (text.isEmpty()) {
            return "kept " + file + ": it was there already";
        }
        DurableFiles files = DurableFiles.ofAgent();
        files.makeDirectory(Objects.requireNonNull(file.toAbsolutePath().getParent(), "a file lies in a directory"));
        files.write(file, text.get());
        return "made " + file;
    }
}
