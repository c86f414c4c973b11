package io.quorate.agent.core.observation;

import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/** Builds an observation of node-a's server. By default the server is fenced and in epoch 1. */
public final class ServerBuilder {
    private static final long PID = 4711;

    private final ServerProcess process;
    private Optional<Long> systemIdentifier = Optional.of(ClusterStates.SYSTEM_IDENTIFIER);
    private Optional<Incarnation> incarnation = Optional.of(ClusterStates.incarnation(ClusterStates.NODE_A));
    private WalPosition position = Observations.POSITION;
    private Replication replication = Replication.NONE;
    private ReceiverState receiver = ReceiverState.STOPPED;
    private boolean admitsClients;
    private boolean writesHang;
    private boolean hasPostmaster = true;
    private boolean isReplaying;
    private Optional<Lsn> replayed = Optional.empty();
    private DataDirectory directory = DataDirectory.PRESENT;

    ServerBuilder(ServerProcess process) {
        this.process = process;
    }

    public ServerBuilder systemIdentifier(long identifier) {
        systemIdentifier = Optional.of(identifier);
        return this;
    }

    public ServerBuilder incarnation(Optional<Incarnation> value) {
        incarnation = value;
        return this;
    }

    public ServerBuilder position(WalPosition end) {
        position = end;
        return this;
    }

    public ServerBuilder replication(Replication shown) {
        replication = shown;
        return this;
    }

    public ServerBuilder receiver(ReceiverState side) {
        receiver = side;
        return this;
    }

    public ServerBuilder admitsClients(boolean isOpen) {
        admitsClients = isOpen;
        return this;
    }

    public ServerBuilder writesHang(boolean isHanging) {
        writesHang = isHanging;
        return this;
    }

    public ServerBuilder replaying() {
        isReplaying = true;
        return this;
    }

    public ServerBuilder replayed(Lsn lsn) {
        replayed = Optional.of(lsn);
        return this;
    }

    public ServerBuilder unfinished() {
        directory = DataDirectory.UNFINISHED;
        return this;
    }

    public ServerBuilder withoutPostmaster() {
        hasPostmaster = false;
        return this;
    }

    public ServerObservation build() {
        return new ServerObservation(
                directory,
                process,
                process == ServerProcess.DOWN || !hasPostmaster ? Optional.empty() : Optional.of(PID),
                systemIdentifier,
                incarnation,
                Optional.of(position),
                replayed,
                receiver,
                process == ServerProcess.IN_RECOVERY && !isReplaying,
                ClusterStates.EPOCH,
                replication,
                true,
                false,
                Optional.empty(),
                admitsClients,
                writesHang,
                "15");
    }
}
