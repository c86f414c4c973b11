package io.quorate.agent.postgres.rewind;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.ControlFile;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * Makes pg_rewind of PostgreSQL 13 to 15 see a timeline on which the target has not completed a checkpoint, as after a crash during a promotion.
 * Those versions take the target's timeline from its last checkpoint, and then fail or find nothing to rewind. From version 16 on, pg_rewind uses
 * the timeline of the minimum recovery point if that is later. This class writes that number into {@code pg_control} while pg_rewind runs.
 *
 * <p>PostgreSQL is never started on the changed file. The caller has marked the data directory as unfinished, and has saved the original in
 * {@link SavedFiles}. A successful pg_rewind replaces the file, {@link #restore} restores it after a failure, and {@link SavedFiles#undo} restores it
 * after a crash.
 */
public final class TargetTimeline {
    private static final int FIRST_CORRECT_VERSION = 16;

    private final Path file;
    private final byte[] original;
    private final byte[] changed;

    private TargetTimeline(Path file, byte[] original, byte[] changed) {
        this.file = file;
        this.original = original;
        this.changed = changed;
    }

    /** Changes the control file if pg_rewind would overlook the last timeline. PostgreSQL must be stopped. */
    public static TargetTimeline expose(ServerFiles files, ControlData control) throws IOException, CloneRequired {
        byte[] original = SmallFiles.readAllBytes(files.control());
        Timeline ofCheckpoint = control.checkpoint().timeline();
        Optional<Timeline> later =
                control.recoveryEnd().map(WalPosition::timeline).filter(end -> end.isAfter(ofCheckpoint));
        if (later.isEmpty()
                || DataDirectoryProbe.majorVersion(files.data()).orElse(FIRST_CORRECT_VERSION)
                        >= FIRST_CORRECT_VERSION) {
            return new TargetTimeline(files.control(), original, original);
        }
        byte[] changed = ControlFile.withTimeline(original, ofCheckpoint, later.get())
                .orElseThrow(() -> new CloneRequired("pg_rewind cannot rewind timeline " + later.get()
                        + ", which has no checkpoint, and pg_control has an unknown layout. This node will be cloned"));
        ControlFile.overwrite(files.control(), changed);
        return new TargetTimeline(files.control(), original, changed);
    }

    /** Restores the original unless pg_rewind has replaced the file. */
    public void restore() throws IOException {
        if (!Arrays.equals(changed, original) && Arrays.equals(SmallFiles.readAllBytes(file), changed)) {
            ControlFile.overwrite(file, original);
        }
    }
}
