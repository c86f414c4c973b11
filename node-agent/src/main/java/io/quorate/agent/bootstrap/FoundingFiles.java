package io.quorate.agent.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.agent.config.Address;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Reads and writes two files in the state directory: {@code founding} exists while the node tries to bootstrap or join,
 * and {@code initialised} exists permanently afterwards. Both exist together only briefly. A file that cannot be parsed
 * causes an IOException and is never treated as missing.
 */
final class FoundingFiles {
    private static final String HEADER =
            "# Written by quorate-agent. Never copy, restore or remove it: it tells a lost log from a new node.";

    private static final String MEMBERS = "members";

    private final DurableFiles writer = DurableFiles.ofAgent();
    private final Path directory;
    private final Path word;
    private final Path marker;

    FoundingFiles(Path stateDirectory) {
        this.directory = stateDirectory;
        this.word = stateDirectory.resolve("founding");
        this.marker = stateDirectory.resolve("initialised");
    }

    Path marker() {
        return marker;
    }

    Optional<FoundingRecord> readWord() throws IOException {
        return read(word);
    }

    Optional<FoundingRecord> readMarker() throws IOException {
        Optional<FoundingRecord> found = read(marker);
        if (found.isPresent() && found.get().foundedWith().isEmpty()) {
            throw new IOException("file " + marker + " is corrupt: the bootstrap tokens are missing");
        }
        return found;
    }

    /** Durably writes the file with the bootstrap token. */
    void writeWord(FoundingRecord founding) throws IOException {
        write(word, text(founding));
    }

    /**
     * Durably writes the file with the bootstrap token, for a node that joins an existing cluster.
     *
     * @param members the current API addresses of the cluster; the members in this node's configuration may have left
     *     long ago
     */
    void writeWord(FoundingRecord founding, Collection<Address> members) throws IOException {
        String addresses = members.stream().map(Address::toString).collect(Collectors.joining(" "));
        write(word, text(founding) + MEMBERS + "=" + addresses + "\n");
    }

    /**
     * Returns the member addresses from the time when the node was added, or an empty list if an older version
     * performed the join.
     */
    List<Address> readMembers() throws IOException {
        return StateFile.failIfDamaged(
                        word,
                        UTF_8,
                        contents -> Arrays.stream(values(contents)
                                        .getOrDefault(MEMBERS, "")
                                        .split(" "))
                                .filter(text -> !text.isEmpty())
                                .map(Address::parse)
                                .toList())
                .orElseThrow(() -> new NoSuchFileException(word.toString()));
    }

    /**
     * Durably writes the marker, and then deletes the token file. Otherwise, if the marker were ever removed manually,
     * the node could be mistaken for a late participant in the same bootstrap.
     */
    void writeMarker(FoundingRecord founding) throws IOException {
        write(marker, text(founding));
        removeWord();
    }

    /** Deletes both files, for a node that has lost its Raft log and is being added to the cluster again. */
    void forget() throws IOException {
        writer.delete(marker);
        removeWord();
    }

    void removeWord() throws IOException {
        writer.delete(word);
    }

    private void write(Path file, String text) throws IOException {
        writer.makeDirectory(directory);
        writer.write(file, text);
    }

    private static String text(FoundingRecord founding) {
        return String.join(
                        "\n",
                        HEADER,
                        "cluster=" + founding.cluster(),
                        "node=" + founding.node(),
                        "word=" + founding.word(),
                        "founded_with=" + String.join(" ", founding.foundedWith()),
                        "recovery=" + founding.recovery(),
                        "raft_incarnation=" + founding.raftIncarnation())
                + "\n"
                + (founding.foundsUntil() == 0 ? "" : "founds_until=" + founding.foundsUntil() + "\n");
    }

    private static Optional<FoundingRecord> read(Path file) throws IOException {
        return StateFile.failIfDamaged(file, UTF_8, FoundingFiles::parse);
    }

    private static FoundingRecord parse(String contents) {
        Map<String, String> values = values(contents);
        return new FoundingRecord(
                value(values, "cluster"),
                new NodeId(value(values, "node")),
                value(values, "word"),
                Arrays.stream(value(values, "founded_with").split(" "))
                        .filter(text -> !text.isEmpty())
                        .collect(Collectors.toCollection(TreeSet::new)),
                Integer.parseInt(values.getOrDefault("recovery", "0")),
                Integer.parseInt(values.getOrDefault("raft_incarnation", "1")),
                Long.parseLong(values.getOrDefault("founds_until", "0")));
    }

    private static Map<String, String> values(String contents) {
        Map<String, String> values = new LinkedHashMap<>();
        for (String line : contents.lines().toList()) {
            int equals = line.indexOf('=');
            if (!line.startsWith("#") && equals > 0) {
                values.put(line.substring(0, equals), line.substring(equals + 1));
            }
        }
        return values;
    }

    private static String value(Map<String, String> values, String key) {
        String value = values.get(key);
        if (value == null) {
            throw new IllegalArgumentException("missing key " + key);
        }
        return value;
    }
}
