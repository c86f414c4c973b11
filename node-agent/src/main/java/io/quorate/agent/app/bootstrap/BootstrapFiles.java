package io.quorate.agent.app.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.agent.config.Address;
import io.quorate.agent.os.DamagedFileException;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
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
import java.util.zip.CRC32C;

/**
 * Reads and writes two files in the state directory: {@code founding} exists while the node tries to bootstrap or join,
 * and {@code initialised} exists permanently afterwards. Both exist together only briefly. A file that cannot be parsed
 * causes an IOException and is never treated as missing.
 */
final class BootstrapFiles {
    private static final String HEADER =
            "# Written by quorate-agent. Never copy, restore or remove it: it tells a lost log from a new node.";

    private static final String MEMBERS = "members";
    private static final String CHECKSUM = "checksum";

    private final DurableFiles writer = DurableFiles.ofAgent();
    private final Path directory;
    private final Path tokenFile;
    private final Path marker;

    BootstrapFiles(Path stateDirectory) {
        this.directory = stateDirectory;
        this.tokenFile = stateDirectory.resolve("founding");
        this.marker = stateDirectory.resolve("initialised");
    }

    Path tokenFile() {
        return tokenFile;
    }

    Path marker() {
        return marker;
    }

    Optional<BootstrapRecord> readToken() throws IOException {
        return read(tokenFile);
    }

    Optional<BootstrapRecord> readMarker() throws IOException {
        Optional<BootstrapRecord> found = read(marker);
        if (found.isPresent() && found.get().voterTokens().isEmpty()) {
            throw new DamagedFileException(marker, "the bootstrap tokens are missing");
        }
        return found;
    }

    boolean hasIntactMarker() throws IOException {
        if (Files.notExists(marker)) {
            return false;
        }
        byte[] content = SmallFiles.readAllBytes(marker);
        try {
            return !parse(UTF_8.newDecoder().decode(ByteBuffer.wrap(content)).toString())
                    .voterTokens()
                    .isEmpty();
        } catch (CharacterCodingException | IllegalArgumentException damaged) {
            return false;
        }
    }

    /** Adds the checksum to a marker that an older version wrote. */
    void addChecksum(BootstrapRecord bootstrapRecord) throws IOException {
        var _ = writer.writeChanged(marker, text(bootstrapRecord));
    }

    /** Durably writes the file with the bootstrap token. */
    void writeToken(BootstrapRecord bootstrapRecord) throws IOException {
        write(tokenFile, text(bootstrapRecord));
    }

    /**
     * Durably writes the file with the bootstrap token, for a node that joins an existing cluster.
     *
     * @param members the current API addresses of the cluster; the members in this node's configuration may have left
     *     long ago
     */
    void writeToken(BootstrapRecord bootstrapRecord, Collection<Address> members) throws IOException {
        String addresses = members.stream().map(Address::toString).collect(Collectors.joining(" "));
        write(tokenFile, text(bootstrapRecord) + MEMBERS + "=" + addresses + "\n");
    }

    /**
     * Returns the member addresses from the time when the node was added, or an empty list if an older version
     * performed the join.
     */
    List<Address> readMembers() throws IOException {
        return StateFile.failIfDamaged(
                        tokenFile,
                        UTF_8,
                        contents -> Arrays.stream(values(contents)
                                        .getOrDefault(MEMBERS, "")
                                        .split(" "))
                                .filter(text -> !text.isEmpty())
                                .map(Address::parse)
                                .toList())
                .orElseThrow(() -> new NoSuchFileException(tokenFile.toString()));
    }

    /**
     * Durably writes the marker, and then deletes the token file. Otherwise, if the marker were ever removed manually,
     * the node could be mistaken for a late participant in the same bootstrap.
     */
    void writeMarker(BootstrapRecord bootstrapRecord) throws IOException {
        write(marker, text(bootstrapRecord));
        removeToken();
    }

    /** Deletes both files, for a node that has lost its Raft log and is being added to the cluster again. */
    void deleteAll() throws IOException {
        writer.delete(marker);
        removeToken();
    }

    void removeToken() throws IOException {
        writer.delete(tokenFile);
    }

    private void write(Path file, String text) throws IOException {
        writer.makeDirectory(directory);
        writer.write(file, text);
    }

    /** Puts the checksum first, so that it covers a shortened file. Older versions ignore it, and omit it when they write. */
    private static String text(BootstrapRecord bootstrapRecord) {
        return HEADER + "\n" + CHECKSUM + "=" + checksum(bootstrapRecord) + "\n" + fields(bootstrapRecord);
    }

    private static String checksum(BootstrapRecord bootstrapRecord) {
        CRC32C checksum = new CRC32C();
        checksum.update(fields(bootstrapRecord).getBytes(UTF_8));
        return Long.toHexString(checksum.getValue());
    }

    private static String fields(BootstrapRecord bootstrapRecord) {
        return String.join(
                        "\n",
                        "cluster=" + bootstrapRecord.cluster(),
                        "node=" + bootstrapRecord.node(),
                        "word=" + bootstrapRecord.token(),
                        "founded_with=" + String.join(" ", bootstrapRecord.voterTokens()),
                        "recovery=" + bootstrapRecord.recovery(),
                        "raft_incarnation=" + bootstrapRecord.raftIncarnation())
                + "\n"
                + (bootstrapRecord.bootstrapUntil() == 0
                        ? ""
                        : "founds_until=" + bootstrapRecord.bootstrapUntil() + "\n");
    }

    private static Optional<BootstrapRecord> read(Path file) throws IOException {
        return StateFile.failIfDamaged(file, UTF_8, BootstrapFiles::parse);
    }

    private static BootstrapRecord parse(String contents) {
        Map<String, String> values = values(contents);
        BootstrapRecord parsed = new BootstrapRecord(
                value(values, "cluster"),
                new NodeId(value(values, "node")),
                value(values, "word"),
                Arrays.stream(value(values, "founded_with").split(" "))
                        .filter(text -> !text.isEmpty())
                        .collect(Collectors.toCollection(TreeSet::new)),
                Integer.parseInt(values.getOrDefault("recovery", "0")),
                Integer.parseInt(values.getOrDefault("raft_incarnation", "1")),
                Long.parseLong(values.getOrDefault("founds_until", "0")));
        if (values.containsKey(CHECKSUM) && !checksum(parsed).equals(values.get(CHECKSUM))) {
            throw new IllegalArgumentException("its checksum does not match");
        }
        return parsed;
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
