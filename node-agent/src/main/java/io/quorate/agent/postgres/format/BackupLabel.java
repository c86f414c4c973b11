package io.quorate.agent.postgres.format;

import io.quorate.agent.os.SmallFiles;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The positions in the {@code backup_label} that a base backup or pg_rewind has written.
 *
 * @param start where recovery starts
 * @param checkpoint where the record of the checkpoint is
 */
public record BackupLabel(Lsn start, Lsn checkpoint) {
    public static final String NAME = "backup_label";

    private static final Pattern POSITIONS = Pattern.compile(
            "START WAL LOCATION: ([0-9A-F]{1,8}/[0-9A-F]{1,8}).*\nCHECKPOINT LOCATION: ([0-9A-F]{1,8}/[0-9A-F]{1,8})");

    public static BackupLabel in(Path data) throws IOException {
        Path file = data.resolve(NAME);
        Matcher positions = POSITIONS.matcher(SmallFiles.readString(file, StandardCharsets.ISO_8859_1));
        if (!positions.find()) {
            throw new IOException("could not find the start location and the checkpoint location in " + file);
        }
        return new BackupLabel(Lsn.parse(positions.group(1)), Lsn.parse(positions.group(2)));
    }
}
