package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.lifecycle.ServerStart;
import io.quorate.agent.postgres.lifecycle.ServerStop;
import io.quorate.agent.postgres.rewind.WalFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;

/** Stops a standby, and verifies that its files are in the state of the primary's shutdown checkpoint. */
final class FinalReplay {
    private static final Duration STALL = Duration.ofMinutes(2);
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final int RECORD_ALIGNMENT = 8;

    private FinalReplay() {}

    /** Returns the control data of the stopped server, or fails if its replay has ended anywhere else. */
    static ControlData stopAt(ServerContext context, WalPosition checkpoint)
            throws IOException, OperationFailed, InterruptedException {
        if (isReplaying(context)) {
            // A query can block the replay indefinitely. The stop ends it, and a fenced start accepts no clients.
            new ServerStop(context).run(Deadline.in(STALL));
        }
        // A running standby may not have replayed all that it has received, and one that has crashed must repeat its
        // replay.
        if (!context.processes().all().isEmpty() || !isStoppedAt(context, control(context), checkpoint)) {
            var _ = new ServerStart(context).runWithoutTcp(Deadline.in(STALL));
            new ServerStop(context).run(Deadline.in(STALL));
        }
        ControlData control = control(context);
        if (!isStoppedAt(context, control, checkpoint)) {
            throw new OperationFailed(
                    "the standby did not stop at the primary's shutdown checkpoint " + describe(checkpoint)
                            + ": its state is '" + control.state() + "', its last checkpoint is "
                            + describe(control.checkpoint())
                            + ", and it has replayed up to "
                            + describe(control.recoveryEnd().orElse(control.checkpoint())));
        }
        return control;
    }

    /** Returns true if the server runs, and an operator has not paused its replay, which a restart would resume. */
    private static boolean isReplaying(ServerContext context) {
        if (context.processes().postmaster().isEmpty()) {
            return false;
        }
        try (ServerSession session = context.sessions().open(Deadline.in(CONNECT))) {
            return session.isTrue("SELECT NOT pg_is_wal_replay_paused()");
        } catch (SQLException unknown) {
            // The server is left running. ServerStart waits for it, and reports the error if it persists.
            return false;
        }
    }

    private static ControlData control(ServerContext context) throws OperationFailed, InterruptedException {
        return context.programs().controlData(context.files().data(), Deadline.in(STALL));
    }

    private static boolean isStoppedAt(ServerContext context, ControlData control, WalPosition checkpoint)
            throws IOException {
        if (!control.isCleanlyShutDown()
                || !control.checkpoint().equals(checkpoint)
                || control.recoveryEnd().isEmpty()) {
            return false;
        }
        // No later record was replayed if the last bytes before the minimum recovery point belong to the checkpoint
        // record.
        WalPosition end = control.recoveryEnd().get();
        return end.timeline().equals(checkpoint.timeline())
                && new WalFiles(context.files().wal(), control.walSegmentBytes())
                        .isIncomplete(checkpoint, new Lsn(end.lsn().value() - RECORD_ALIGNMENT));
    }

    private static String describe(WalPosition position) {
        return position.lsn() + " on timeline " + position.timeline();
    }
}
