package io.quorate.agent.feature.backup.engine;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.feature.backup.engine.BackupInfo.Damage;
import io.quorate.agent.feature.backup.engine.BackupInfo.Details;
import io.quorate.agent.feature.backup.engine.BackupInfo.References;
import io.quorate.agent.os.InputLimit;
import io.quorate.agent.postgres.backup.PgBackRestOutput;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.wal.WalNames;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the output of {@code pgbackrest info} one backup at a time. That output grows quadratically with the number of
 * incremental backups: a year of hourly ones takes 31 MB.
 */
final class BackupInfoReader {
    /**
     * The status codes for "ok", "missing stanza path", "no valid backups" and "missing stanza data". Any other code is an error, although
     * pgBackRest exits with 0.
     */
    private static final Set<Integer> READABLE = Set.of(0, 1, 2, 3);

    private static final Pattern LSN = Pattern.compile("[0-9A-F]{1,8}/[0-9A-F]{1,8}");

    /** The estimated memory for a backup without its texts and references, and for a text without its characters. */
    private static final int BACKUP_BYTES = 600;

    private static final int TEXT_BYTES = 48;

    private final ObjectMapper mapper = new ObjectMapper();
    private final LimitedInput input;

    /** The fields of the stanza other than its backups. */
    private final ObjectNode stanza = mapper.createObjectNode();

    private final List<Entry> entries = new ArrayList<>();
    private final Map<String, Integer> positions = new HashMap<>();
    private final Map<String, Details> details = new HashMap<>();
    private final Map<String, String> tablespaces = new HashMap<>();
    private final Map<String, List<String>> serverLists = new HashMap<>();
    private boolean areAllOwn = true;
    private long memoryBytes;

    /** A backup whose database system is not known yet, because the output lists the systems last. */
    private record Entry(int database, BiFunction<Long, Boolean, StoredBackup> withSystem) {}

    /** Fails if the parser reads too much for one entry. The parser reads only whole buffers. */
    private static final class LimitedInput extends FilterInputStream {
        long entryBytes;

        LimitedInput(InputStream json) {
            super(json);
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = super.read(buffer, offset, length);
            entryBytes += count;
            InputLimit.BACKUP_ENTRY_BYTES.require(entryBytes, "one entry in the output of pgbackrest info");
            return count;
        }
    }

    private BackupInfoReader(InputStream json) {
        this.input = new LimitedInput(json);
    }

    /**
     * Parses the output of {@code pgbackrest info --repo=N --output=json} for one stanza.
     *
     * @throws IOException if the output has an unexpected format, is too large, or reports that the repository cannot be read
     */
    static BackupInfo read(InputStream json) throws IOException {
        BackupInfoReader reader = new BackupInfoReader(json);
        try (JsonParser parser = reader.mapper.createParser(reader.input)) {
            reader.readStanza(parser);
        }
        reader.requireReadable();
        return reader.result();
    }

    private void readStanza(JsonParser parser) throws IOException {
        if (parser.nextToken() != JsonToken.START_ARRAY
                || (parser.nextToken() != JsonToken.START_OBJECT && !parser.hasToken(JsonToken.END_ARRAY))) {
            throw new IOException("unexpected output from pgbackrest info: expected a list of stanzas");
        }
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String field = parser.currentName();
            if (parser.nextToken() == JsonToken.START_ARRAY && field.equals("backup")) {
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    add(mapper.readTree(parser));
                    input.entryBytes = 0;
                    InputLimit.BACKUP_LIST_BYTES.require(memoryBytes, "the list of backups in the repository");
                }
            } else {
                stanza.set(field, mapper.readTree(parser));
            }
        }
    }

    private void requireReadable() throws IOException {
        List<JsonNode> statuses = new ArrayList<>();
        stanza.path("repo").forEach(repository -> statuses.add(repository.path("status")));
        if (statuses.isEmpty()) {
            statuses.add(stanza.path("status"));
        }
        for (JsonNode status : statuses) {
            if (!READABLE.contains(status.path("code").asInt())) {
                throw new IOException("pgbackrest could not read the repository: "
                        + PgBackRestOutput.cause(status.path("message").asText()));
            }
        }
    }

    private BackupInfo result() {
        Map<Integer, Long> systems = new TreeMap<>();
        stanza.path("db")
                .forEach(each -> systems.put(
                        each.path("id").asInt(), each.path("system-id").asLong()));
        int present = systems.keySet().stream().reduce(0, Math::max);
        List<StoredBackup> backups = entries.stream()
                .map(entry ->
                        entry.withSystem.apply(systems.getOrDefault(entry.database, 0L), entry.database != present))
                .toList();
        Optional<String> last = Optional.empty();
        Optional<String> archiveId = Optional.empty();
        for (JsonNode archive : stanza.path("archive")) {
            if (database(archive) == present) {
                last = segment(archive.path("max"));
                archiveId = Optional.of(archive.path("id").asText()).filter(id -> id.matches("[0-9.]+-[0-9]+"));
            }
        }
        List<String> marked = details.entrySet().stream()
                .filter(each -> !each.getValue().markedFiles().isEmpty())
                .map(Map.Entry::getKey)
                .toList();
        return new BackupInfo(List.copyOf(systems.values()), backups, last, areAllOwn, tablespaces, archiveId, details)
                .with(Damage.FAILED_VERIFICATION, marked);
    }

    private void add(JsonNode backup) throws IOException {
        String label = counted(backup.path("label").asText());
        String type = counted(backup.path("type").asText());
        Details own = details(backup);
        Optional<WalPosition> walEnd = own.stopSegment()
                .flatMap(name -> lsn(backup, "stop").map(lsn -> new WalPosition(WalSegments.timeline(name), lsn)));
        Instant start = time(backup, "start");
        Instant stop = time(backup, "stop");
        long databaseBytes = backup.path("info").path("size").asLong();
        long storedBytes = backup.path("info").path("repository").path("delta").asLong();
        positions.put(label, entries.size());
        details.put(label, own);
        entries.add(new Entry(
                database(backup),
                (system, isFormer) -> new StoredBackup(
                        label,
                        type,
                        system,
                        isFormer,
                        start,
                        stop,
                        walEnd,
                        databaseBytes,
                        storedBytes,
                        !own.damage().isEmpty())));
        areAllOwn &= backup.path("annotation").has(BackupInfo.CREATOR_ANNOTATION);
        backup.path("tablespace")
                .forEach(each -> tablespaces.put(
                        counted(each.path("oid").asText()),
                        counted(each.path("destination").asText())));
        memoryBytes += BACKUP_BYTES + own.references().bits().size() / Byte.SIZE;
    }

    /**
     * Parses the details of one backup. pgBackRest also sets "error" for a backup that refers to a file with page
     * errors in a prior backup.
     */
    private Details details(JsonNode backup) {
        JsonNode annotations = backup.path("annotation");
        String marked = annotations.path(BackupInfo.DAMAGED).asText("").strip();
        String failed = annotations.path(BackupInfo.FAILED).asText("");
        Set<Damage> damage = new HashSet<>();
        Stream.of(Damage.values())
                .filter(each -> each.isClearedByVerification() && each.name().equals(failed))
                .forEach(damage::add);
        if (annotations.has(BackupInfo.HARMFUL_COPY)) {
            damage.add(Damage.HARMFUL_COPY);
        }
        if (backup.path("error").asBoolean()) {
            damage.add(Damage.PAGE_CHECKSUMS);
        }
        // Prior backups come first. They are not listed if only one backup was requested.
        BitSet references = new BitSet();
        for (JsonNode label : backup.path("reference")) {
            Integer position = positions.get(label.asText());
            if (position != null) {
                references.set(position);
            }
        }
        List<String> pageErrors = new ArrayList<>();
        backup.path("error-list").forEach(file -> pageErrors.add(counted(file.asText())));
        return new Details(
                segment(backup.path("archive").path("start")),
                segment(backup.path("archive").path("stop")),
                lsn(backup, "start"),
                References.of(references),
                List.copyOf(pageErrors),
                marked.isEmpty()
                        ? List.of()
                        : Stream.of(marked.split("[ ,]+", -1))
                                .map(this::counted)
                                .toList(),
                annotations.has(BackupInfo.UNVERIFIABLE),
                serverLists.computeIfAbsent(annotations.path(BackupInfo.SERVERS).asText(""), this::servers),
                Set.copyOf(damage));
    }

    private List<String> servers(String annotation) {
        return Stream.of(annotation.split(",", -1))
                .map(this::counted)
                .filter(address -> address.matches(".+:[0-9]{1,5}"))
                .toList();
    }

    /** Adds a text that is kept to the estimated memory. */
    private String counted(String text) {
        memoryBytes += TEXT_BYTES + text.length();
        return text;
    }

    private static int database(JsonNode entry) {
        return entry.path("database").path("id").asInt();
    }

    private static Optional<String> segment(JsonNode name) {
        return Optional.of(name.asText("")).filter(WalNames::isSegment);
    }

    private static Optional<Lsn> lsn(JsonNode backup, String which) {
        return Optional.of(backup.path("lsn").path(which).asText(""))
                .filter(LSN.asMatchPredicate())
                .map(Lsn::parse);
    }

    private static Instant time(JsonNode backup, String which) throws IOException {
        JsonNode seconds = backup.path("timestamp").path(which);
        try {
            return Instant.ofEpochSecond(seconds.asLong());
        } catch (DateTimeException e) {
            throw new IOException(
                    "invalid value " + seconds + " for a backup's " + which
                            + " time in the output of pgbackrest info: expected a timestamp",
                    e);
        }
    }
}
