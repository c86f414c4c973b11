package io.quorate.agent.postgres.health;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.format.HeapFiles;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers checksum failures and missing relation data in the state directory, because a crash resets PostgreSQL's
 * statistics. The record outlasts a rewind, which copies only changed pages. A rebuild or an operator removes the file.
 * Only {@link #examples} is thread-safe.
 */
public final class KnownDamage {
    private static final Logger LOG = LoggerFactory.getLogger(KnownDamage.class);
    private static final Duration LIMIT = Duration.ofSeconds(3);
    private static final int MAX_EXAMPLES = 10;
    private static final String CHECKSUM = "checksum_failure ";
    private static final String MISSING = "missing ";
    private static final String REPLAY = "replay ";

    private final ServerContext context;
    private final Set<MissingData> learned = new HashSet<>();

    /** The lines that have not been written yet, for example because the disk is full. */
    private final Set<String> unsaved = new LinkedHashSet<>();

    private volatile List<MissingData> examples = List.of();

    public KnownDamage(ServerContext context) {
        this.context = context;
    }

    /** Accepts a finding about this node, once. A rewind reports the data that it is about to remove, so it may still be present. */
    public void learn(MissingData found) {
        if (learned.add(found)) {
            unsaved.add(line(found));
        }
    }

    /** Stores the description of a database that recovery damages. */
    public void recordReplayDamage(String detail) throws IOException {
        Set<String> lines = stored();
        if (lines.add(REPLAY + detail)) {
            store(lines);
        }
    }

    /** Notes the checksum failures that the running server has counted. Earlier ones are recorded or repaired. */
    void readStatistics(ServerSession session) throws SQLException {
        session.rows(
                        "SELECT oid FROM (SELECT oid FROM pg_database UNION ALL SELECT 0) d WHERE pg_stat_get_db_checksum_last_failure(oid) > pg_postmaster_start_time()")
                .forEach(row -> unsaved.add(CHECKSUM + new Row(row).number(0)));
    }

    /** Forgets the missing data that is back or no longer in use, up to the first file that is still damaged. */
    void forgetRepaired(ServerSession session) throws IOException, SQLException {
        Set<String> lines = stored();
        boolean hasChanged = false;
        for (MissingData missing : missing(lines)) {
            if (!isPresent(missing) && mayBeInUse(missing.path(), session)) {
                break;
            }
            hasChanged |= lines.remove(line(missing));
        }
        if (hasChanged) {
            store(lines);
        }
    }

    /** Stores what is new, and describes all known damage. */
    public List<HealthIssue> issues() throws IOException {
        Set<String> lines = stored();
        if (lines.addAll(unsaved)) {
            store(lines);
        } else {
            unsaved.clear();
        }
        List<String> details = new ArrayList<>(values(lines, REPLAY).toList());
        List<String> databases = values(lines, CHECKSUM).toList();
        if (!databases.isEmpty()) {
            details.add("PostgreSQL has counted checksum failures (database OID " + String.join(", ", databases) + ")");
        }
        List<MissingData> missing = missing(lines);
        examples = missing.stream().limit(MAX_EXAMPLES).toList();
        if (!missing.isEmpty()) {
            details.add(
                    "data is missing from " + missing.get(0).path() + (missing.size() > 1 ? " and other files" : ""));
        }
        return details.isEmpty()
                ? List.of()
                : List.of(HealthCondition.DATA_DAMAGED.issue(String.join("; ", details) + " (recorded in "
                        + context.files().damage()
                        + "); rebuild this node from an intact one with 'clusterctl reinit'"));
    }

    /** Returns some of the missing data that {@link #issues} last found. A clone of this node takes it over. */
    public List<MissingData> examples() {
        return examples;
    }

    /** The size proves nothing, because new rows extend a shortened file, and replay fills a gap with zeros. */
    private boolean isPresent(MissingData missing) throws IOException {
        Path file = context.files().data().resolve(missing.path().text());
        try {
            return missing.offset() < 0
                    ? Files.size(file) == 0
                            || HeapFiles.isUnchangedSince(HeapFiles.pageHeader(file, 0), missing.unchangedSince())
                    : Files.size(file) % WalPage.DEFAULT_BYTES == 0
                            && HeapFiles.isUnchangedSince(
                                    HeapFiles.pageHeader(file, missing.offset()), missing.unchangedSince());
        } catch (NoSuchFileException absent) {
            return false;
        }
    }

    private boolean mayBeInUse(RelationPath path, ServerSession session) throws SQLException {
        return RelationUse.of(context, session, List.of(path), Deadline.in(LIMIT))
                        .get(path)
                != RelationUse.UNUSED;
    }

    private static String line(MissingData missing) {
        return MISSING + missing.path() + " " + missing.offset() + " " + missing.unchangedSince();
    }

    private List<MissingData> missing(Set<String> lines) {
        return values(lines, MISSING)
                .filter(value -> value.matches("\\S+ -?[0-9]{1,18} [0-9A-F]{1,8}/[0-9A-F]{1,8}"))
                .map(value -> value.split(" ", -1))
                .flatMap(fields -> RelationPath.parse(fields[0]).stream()
                        .map(path -> new MissingData(
                                context.settings().node(), path, Long.parseLong(fields[1]), Lsn.parse(fields[2]))))
                .toList();
    }

    private static Stream<String> values(Collection<String> lines, String prefix) {
        return lines.stream().filter(line -> line.startsWith(prefix)).map(line -> line.substring(prefix.length()));
    }

    private Set<String> stored() throws IOException {
        List<String> lines = StateFile.skipDamagedLines(context.files().damage(), StandardCharsets.UTF_8, Optional::of);
        return new LinkedHashSet<>(
                lines.isEmpty() ? lines : values(lines, system()).toList());
    }

    private void store(Set<String> lines) {
        String system = system();
        try {
            context.writer()
                    .write(
                            context.files().damage(),
                            lines.stream().map(line -> system + line + "\n").collect(Collectors.joining()));
        } catch (IOException e) {
            // The damage is reported from memory, and VolumeCheck reports the volume.
            LOG.atDebug().setCause(e).log("could not record the known damage, will retry");
        }
    }

    /** Returns the prefix of each line, which keeps the record from applying to restored data. */
    private String system() {
        return DataDirectoryProbe.systemIdentifier(context.files())
                        .map(Long::toUnsignedString)
                        .orElse("?") + " ";
    }
}
