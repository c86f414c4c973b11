package io.quorate.agent.postgres.rewind;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/**
 * Records how far a rewind has come. It is stored in the marker of the unfinished data directory, so it cannot outlive the rewind that it describes.
 *
 * @param fork where the WAL of this node and that of the source diverge
 * @param end where the WAL of this node ended before the first attempt
 */
public record RewindState(Stage stage, WalPosition fork, WalPosition end) {
    private static final int FIELDS = 5;

    /** Says what the next attempt has to do first. */
    public enum Stage {
        /** An earlier attempt has been undone: run pg_rewind. */
        UNDONE,
        /** pg_rewind may have changed files: undo that. */
        COPYING,
        /** pg_rewind has finished, and PostgreSQL may have been started: continue the recovery. */
        RECOVERING
    }

    public RewindState at(Stage next) {
        return new RewindState(next, fork, end);
    }

    public String text() {
        return stage + " " + fork.timeline().number() + " " + fork.lsn() + " "
                + end.timeline().number() + " " + end.lsn();
    }

    /** Returns nothing for a text that this version does not understand; such a rewind is not resumed. */
    public static Optional<RewindState> parse(String text) {
        String[] fields = text.split(" ", -1);
        if (fields.length != FIELDS) {
            return Optional.empty();
        }
        try {
            return Optional.of(new RewindState(
                    Stage.valueOf(fields[0]), position(fields[1], fields[2]), position(fields[3], fields[4])));
        } catch (IllegalArgumentException unknown) {
            return Optional.empty();
        }
    }

    private static WalPosition position(String timeline, String lsn) {
        return new WalPosition(new Timeline(Long.parseLong(timeline)), Lsn.parse(lsn));
    }
}
