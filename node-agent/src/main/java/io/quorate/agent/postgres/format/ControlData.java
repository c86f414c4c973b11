package io.quorate.agent.postgres.format;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The output of pg_controldata for a data directory.
 *
 * @param systemIdentifier the system identifier, unsigned
 * @param state the cluster state as PostgreSQL prints it, such as {@code shut down} or {@code in archive recovery}
 * @param checkpoint the start and timeline of the latest checkpoint record; after a promotion, the timeline is older
 *     than the server's until the first checkpoint
 * @param recoveryEnd the position up to which a standby must replay before its pages are consistent; empty on a primary
 */
public record ControlData(
        long systemIdentifier,
        String state,
        WalPosition checkpoint,
        Optional<WalPosition> recoveryEnd,
        boolean hasChecksums,
        Map<String, String> fields) {
    private static final String DEFAULT_SEGMENT = "16777216";
    private static final String SHUT_DOWN = "shut down";
    private static final String SHUT_DOWN_IN_RECOVERY = "shut down in recovery";

    public ControlData {
        fields = Map.copyOf(fields);
    }

    /**
     * Parses the output of pg_controldata.
     *
     * @throws IllegalArgumentException if a line is missing or malformed
     */
    public static ControlData parse(String output) {
        Map<String, String> fields = new HashMap<>();
        output.lines().forEach(line -> {
            int colon = line.indexOf(':');
            if (colon > 0) {
                fields.put(
                        line.substring(0, colon).strip(),
                        line.substring(colon + 1).strip());
            }
        });
        return new ControlData(
                Long.parseUnsignedLong(field(fields, "Database system identifier")),
                field(fields, "Database cluster state"),
                new WalPosition(
                        new Timeline(Long.parseLong(field(fields, "Latest checkpoint's TimeLineID"))),
                        Lsn.parse(field(fields, "Latest checkpoint location"))),
                recoveryEnd(fields),
                !"0".equals(field(fields, "Data page checksum version")),
                fields);
    }

    /** Returns true if the server is in recovery or is a standby. If it is down, it crashed in that state. */
    public boolean isInRecovery() {
        return state.equals("in archive recovery");
    }

    /** Returns true if the server has left recovery, so it either accepts writes or crashed as a primary. */
    public boolean isInProduction() {
        return state.equals("in production");
    }

    /** Returns true if the server was stopped as a primary and wrote its shutdown checkpoint. */
    public boolean isShutDownAsPrimary() {
        return state.equals(SHUT_DOWN);
    }

    /** Returns true if no crash recovery is needed before pg_rewind or another start can rely on the data pages. */
    public boolean isCleanlyShutDown() {
        return isShutDownAsPrimary() || state.equals(SHUT_DOWN_IN_RECOVERY);
    }

    /** Returns the position at which the next start begins to replay. */
    public Lsn redo() {
        return Lsn.parse(field(fields, "Latest checkpoint's REDO location"));
    }

    /** Returns the name of the directory that this version uses inside the location of a tablespace. */
    public String tablespaceDirectory(int majorVersion) {
        return "PG_" + majorVersion + "_" + fields.get("Catalog version number");
    }

    public int pageBytes() {
        return Integer.parseInt(field(fields, "Database block size"));
    }

    public long blocksPerSegment() {
        return Long.parseLong(field(fields, "Blocks per segment of large relation"));
    }

    public long walSegmentBytes() {
        return Long.parseLong(fields.getOrDefault("Bytes per WAL segment", DEFAULT_SEGMENT));
    }

    /** Returns the wal_level that is recorded in the WAL, which on a standby is the primary's. */
    public String walLevel() {
        return field(fields, "wal_level setting");
    }

    private static Optional<WalPosition> recoveryEnd(Map<String, String> fields) {
        long timeline = Long.parseLong(field(fields, "Min recovery ending loc's timeline"));
        return timeline == 0
                ? Optional.empty()
                : Optional.of(new WalPosition(
                        new Timeline(timeline), Lsn.parse(field(fields, "Minimum recovery ending location"))));
    }

    private static String field(Map<String, String> fields, String name) {
        String value = fields.get(name);
        if (value == null) {
            throw new IllegalArgumentException("the output of pg_controldata has no line '" + name + "'");
        }
        return value;
    }
}
