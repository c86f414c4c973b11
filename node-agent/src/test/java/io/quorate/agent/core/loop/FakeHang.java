package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.consensus.model.Epoch;
import java.util.Optional;

/**
 * Simulates a fake server that hangs or rejects the agent's connections. A hang ends when the server's processes exit,
 * but the rejection persists across restarts. This class is thread-safe.
 */
final class FakeHang {
    private static final ReceiverState UNKNOWN = new ReceiverState(Optional.empty(), true, false);

    private enum Kind {
        NONE,
        /** The disk, or the process that writes to it, is frozen. */
        WRITES,
        /** The server reports that it is starting, and never finishes. */
        START,
        /** The server responds to no client. */
        SILENCE,
        /** The server works normally, but its archiver blocks a shutdown. */
        ARCHIVING
    }

    private volatile Kind kind = Kind.NONE;
    private volatile boolean refuses;

    void stopWriting() {
        kind = Kind.WRITES;
    }

    void stopStarting() {
        kind = Kind.START;
    }

    void stopAnswering() {
        kind = Kind.SILENCE;
    }

    void stopArchiving() {
        kind = Kind.ARCHIVING;
    }

    boolean isArchiving() {
        return kind == Kind.ARCHIVING;
    }

    void end() {
        kind = Kind.NONE;
    }

    /** Sets whether the server rejects the agent's logins. */
    void refuse(boolean isRefusing) {
        refuses = isRefusing;
    }

    boolean refuses() {
        return refuses;
    }

    static <T> ActionResult<T> refusal(String operation) {
        return ActionResult.failed(operation + ": PostgreSQL refuses the agent");
    }

    boolean isOn() {
        return kind != Kind.NONE && kind != Kind.ARCHIVING;
    }

    boolean isSilent() {
        return kind == Kind.START || kind == Kind.SILENCE || refuses;
    }

    /** Returns the observation as it appears with the current fault. */
    ServerObservation shown(ServerObservation seen) {
        boolean isRunning = seen.process() != ServerProcess.DOWN;
        return switch (kind) {
            case NONE, ARCHIVING -> refuses && isRunning ? refused(seen) : answering(seen);
            case WRITES -> isRunning ? of(seen, seen.process()) : seen;
            case START -> isRunning ? of(seen, ServerProcess.STARTING) : seen;
            case SILENCE -> isRunning ? of(seen, ServerProcess.UNRESPONSIVE) : seen;
        };
    }

    private ServerObservation answering(ServerObservation seen) {
        return seen.process() == ServerProcess.UNRESPONSIVE ? of(seen, seen.process()) : seen;
    }

    /** Returns the observation of a server that rejects the agent. Values that come from files are still known. */
    private static ServerObservation refused(ServerObservation seen) {
        boolean isPrimary = seen.process() == ServerProcess.PRIMARY;
        return new ServerObservation(
                seen.dataDirectory(),
                isPrimary ? ServerProcess.REFUSING_PRIMARY : ServerProcess.REFUSING,
                seen.postmaster(),
                seen.systemIdentifier(),
                seen.incarnation(),
                seen.position().filter(at -> isPrimary),
                Optional.empty(),
                isPrimary
                        ? ReceiverState.STOPPED
                        : new ReceiverState(seen.receiver().upstream(), true, false),
                false,
                seen.epoch(),
                Replication.NONE,
                seen.isFenceRaised(),
                false,
                Optional.empty(),
                seen.admitsClients(),
                false,
                seen.version());
    }

    private ServerObservation of(ServerObservation seen, ServerProcess process) {
        boolean answers = process == seen.process() && process != ServerProcess.UNRESPONSIVE;
        return new ServerObservation(
                seen.dataDirectory(),
                process,
                seen.postmaster(),
                seen.systemIdentifier(),
                seen.incarnation(),
                answers ? seen.position() : Optional.empty(),
                answers ? seen.replayLsn() : Optional.empty(),
                answers ? seen.receiver() : UNKNOWN,
                answers && seen.isLocalReplayFinished(),
                answers ? seen.epoch() : Epoch.NONE,
                answers ? seen.replication() : Replication.NONE,
                seen.isFenceRaised(),
                answers && seen.isReplayPaused(),
                answers ? seen.replayDelay() : Optional.empty(),
                answers && seen.admitsClients(),
                answers && process == ServerProcess.PRIMARY,
                seen.version());
    }
}
