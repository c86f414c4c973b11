package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/**
 * One observation of this node's PostgreSQL server.
 *
 * @param postmaster the pid of the postmaster; empty if the server is down
 * @param systemIdentifier the unsigned system identifier; known whenever the data directory is present
 * @param incarnation the incarnation of the data directory; empty if it has none or it is unknown
 * @param position on a primary, the end of the flushed WAL; on a standby, the greater of the received and replayed
 *     positions, with its timeline; on a primary that refuses the agent's connection, some position on its timeline
 * @param replayLsn the replay position; empty on a primary
 * @param isLocalReplayFinished whether a standby has replayed all of its local WAL
 * @param epoch the epoch that {@code SHOW quorate.epoch} returns: a primary's own epoch, or the last one in which a
 *     standby followed or was a primary; {@link Epoch#NONE} before the first epoch, and if the server does not respond
 * @param replication {@link Replication#NONE} unless the server is a primary
 * @param isFenceRaised whether both directories of the standing fence exist
 * @param isReplayPaused whether WAL replay is paused, in which case a promotion would stop the server
 * @param replayDelay the configured delay of a standby ({@code recovery_min_apply_delay}); empty if it has none
 * @param admitsClients whether clients other than the agent and replication may connect
 * @param writesHang whether a primary has flushed no WAL within its time limit, although WAL is pending and a write
 *     probe was made
 * @param version the PostgreSQL version; empty if it is unknown
 */
public record ServerObservation(
        DataDirectory dataDirectory,
        ServerProcess process,
        Optional<Long> postmaster,
        Optional<Long> systemIdentifier,
        Optional<Incarnation> incarnation,
        Optional<WalPosition> position,
        Optional<Lsn> replayLsn,
        ReceiverState receiver,
        boolean isLocalReplayFinished,
        Epoch epoch,
        Replication replication,
        boolean isFenceRaised,
        boolean isReplayPaused,
        Optional<String> replayDelay,
        boolean admitsClients,
        boolean writesHang,
        String version,
        VolumeState volumes) {

    /** Creates an observation without a missing volume. */
    public ServerObservation(
            DataDirectory dataDirectory,
            ServerProcess process,
            Optional<Long> postmaster,
            Optional<Long> systemIdentifier,
            Optional<Incarnation> incarnation,
            Optional<WalPosition> position,
            Optional<Lsn> replayLsn,
            ReceiverState receiver,
            boolean isLocalReplayFinished,
            Epoch epoch,
            Replication replication,
            boolean isFenceRaised,
            boolean isReplayPaused,
            Optional<String> replayDelay,
            boolean admitsClients,
            boolean writesHang,
            String version) {
        this(
                dataDirectory,
                process,
                postmaster,
                systemIdentifier,
                incarnation,
                position,
                replayLsn,
                receiver,
                isLocalReplayFinished,
                epoch,
                replication,
                isFenceRaised,
                isReplayPaused,
                replayDelay,
                admitsClients,
                writesHang,
                version,
                VolumeState.COMPLETE);
    }

    /** Adds the state of the volumes. Data on a volume that is not mounted counts as present, because it may be the only copy. */
    public ServerObservation withVolumes(VolumeState state) {
        return new ServerObservation(
                state.isAwaited() && dataDirectory == DataDirectory.EMPTY ? DataDirectory.PRESENT : dataDirectory,
                process,
                postmaster,
                systemIdentifier,
                incarnation,
                position,
                replayLsn,
                receiver,
                isLocalReplayFinished,
                epoch,
                replication,
                isFenceRaised,
                isReplayPaused,
                replayDelay,
                admitsClients,
                writesHang,
                version,
                state);
    }

    /** Returns true if the server is down, and must not be started until a volume is mounted. */
    public boolean awaitsVolume() {
        return process == ServerProcess.DOWN && volumes.isAwaited();
    }

    /**
     * Combines the file state in this observation with an earlier response of a server that is now slow to respond. The
     * result omits the standbys' positions and that replay had finished, because decisions must not rely on old values
     * of these.
     */
    public ServerObservation withEarlierResponse(ServerObservation known, boolean isAdmissionOpen) {
        return new ServerObservation(
                dataDirectory,
                known.process.isPrimary() ? ServerProcess.SLOW_PRIMARY : ServerProcess.SLOW_STANDBY,
                known.postmaster,
                systemIdentifier,
                incarnation,
                known.position,
                known.replayLsn,
                known.receiver,
                false,
                known.epoch,
                Replication.NONE,
                isFenceRaised,
                known.isReplayPaused,
                known.replayDelay,
                isAdmissionOpen,
                known.writesHang,
                version);
    }

    /** Returns the end of the last record that a standby has replayed. */
    public Optional<WalPosition> replayPosition() {
        return position.flatMap(end -> replayLsn.map(lsn -> new WalPosition(end.timeline(), lsn)));
    }
}
