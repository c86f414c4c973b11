package io.quorate.agent.postgres.restore;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.agent.postgres.StoredBackup;
import io.quorate.agent.postgres.access.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What the repository has for a stanza.
 *
 * @param systems identifiers of the database systems that it has had, unsigned, the present one last; none before the stanza is made
 * @param backups oldest first
 * @param lastSegment of the archive of the present one; empty when there is none
 * @param areAllOwn no backup was made by anybody but Quorate
 * @param tablespaces places by OID, of the one backup that was asked for
 */
public record BackupInfo(
        List<Long> systems,
        List<StoredBackup> backups,
        Optional<String> lastSegment,
        boolean areAllOwn,
        Map<String, String> tablespaces) {
    /** The annotation that backups made by Quorate have. */
    static final String MAKER = "quorate";

    /** The status of a repository that cannot be read. pgBackRest ends with 0 then, too. */
    private static final int UNREADABLE = 99;

    public BackupInfo {
        systems = List.copyOf(systems);
        backups = List.copyOf(backups);
        tablespaces = Map.copyOf(tablespaces);
    }

    /** Of the data that the stanza goes on with. */
    public List<StoredBackup> present() {
        return backups.stream().filter(backup -> !backup.isFormer()).toList();
    }

    /** Of those. */
    public Optional<StoredBackup> newest() {
        return present().stream().reduce((earlier, later) -> later);
    }

    /**
     * @param json as {@code pgbackrest info --repo=1 --output=json} prints it for one stanza
     * @throws IOException if it has another form, or says that the repository cannot be read
     */
    static BackupInfo parse(String json) throws IOException {
        JsonNode stanza = stanza(json);
        Map<Integer, Long> systems = new TreeMap<>();
        stanza.path("db")
                .forEach(each -> systems.put(
                        each.path("id").asInt(), each.path("system-id").asLong()));
        int present = systems.keySet().stream().reduce(0, Math::max);
        List<StoredBackup> backups = new ArrayList<>();
        Map<String, String> tablespaces = new HashMap<>();
        boolean areAllOwn = true;
        for (JsonNode backup : stanza.path("backup")) {
            areAllOwn &= backup.path("annotation").has(MAKER);
            backups.add(backup(backup, systems.getOrDefault(database(backup), 0L), database(backup) != present));
            backup.path("tablespace")
                    .forEach(each -> tablespaces.put(
                            each.path("oid").asText(), each.path("destination").asText()));
        }
        Optional<String> last = Optional.empty();
        for (JsonNode archive : stanza.path("archive")) {
            if (database(archive) == present) {
                last = segment(archive.path("max"));
            }
        }
        return new BackupInfo(List.copyOf(systems.values()), backups, last, areAllOwn, tablespaces);
    }

    private static JsonNode stanza(String json) throws IOException {
        JsonNode all = new ObjectMapper().readTree(json);
        if (!all.isArray()) {
            throw new IOException("pgbackrest info has printed no list of stanzas");
        }
        for (JsonNode repository : all.path(0).path("repo")) {
            JsonNode status = repository.path("status");
            if (status.path("code").asInt() == UNREADABLE) {
                throw new IOException("pgbackrest cannot read the repository: "
                        + status.path("message").asText().lines().findFirst().orElse(""));
            }
        }
        return all.path(0);
    }

    private static int database(JsonNode entry) {
        return entry.path("database").path("id").asInt();
    }

    private static StoredBackup backup(JsonNode backup, long system, boolean isFormer) throws IOException {
        String lsn = backup.path("lsn").path("stop").asText("");
        Optional<WalPosition> end = segment(backup.path("archive").path("stop"))
                .filter(name -> lsn.matches("[0-9A-F]{1,8}/[0-9A-F]{1,8}"))
                .map(name -> new WalPosition(WalSegments.timeline(name), Lsn.parse(lsn)));
        return new StoredBackup(
                backup.path("label").asText(),
                backup.path("type").asText(),
                system,
                isFormer,
                time(backup, "start"),
                time(backup, "stop"),
                end,
                backup.path("info").path("size").asLong(),
                backup.path("info").path("repository").path("delta").asLong(),
                backup.path("error").asBoolean());
    }

    private static Optional<String> segment(JsonNode name) {
        return Optional.of(name.asText("")).filter(text -> text.matches(WalSegments.NAME));
    }

    private static Instant time(JsonNode backup, String which) throws IOException {
        JsonNode seconds = backup.path("timestamp").path(which);
        try {
            return Instant.ofEpochSecond(seconds.asLong());
        } catch (DateTimeException e) {
            throw new IOException(
                    "pgbackrest info says " + seconds + " of a backup's " + which + ": expected a time", e);
        }
    }
}
