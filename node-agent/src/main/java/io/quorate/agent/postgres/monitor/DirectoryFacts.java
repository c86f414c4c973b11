package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/** The facts that the files of the data directory show, regardless of the server's state. */
record DirectoryFacts(
        DataDirectory dataDirectory,
        Optional<Long> systemIdentifier,
        Optional<Incarnation> incarnation,
        boolean fenceStands,
        String version) {

    /** Returns the facts from the last completed observation. */
    static DirectoryFacts of(ServerObservation known) {
        return new DirectoryFacts(
                known.dataDirectory(),
                known.systemIdentifier(),
                known.incarnation(),
                known.isFenceRaised(),
                known.version());
    }

    /** Returns an observation that repeats the last known server state. See {@link ServerObservation#withEarlierResponse}. */
    ServerObservation stale(ServerObservation known, boolean admitsClients) {
        return with(known.process(), known.postmaster(), known.position(), known.receiver())
                .withEarlierResponse(known, admitsClients);
    }

    /** Returns an observation with these values only, and defaults for everything else. */
    ServerObservation with(
            ServerProcess process, Optional<Long> postmaster, Optional<WalPosition> position, ReceiverState receiver) {
        return with(process, postmaster, position, receiver, Epoch.NONE, false, false);
    }

    ServerObservation with(
            ServerProcess process,
            Optional<Long> postmaster,
            Optional<WalPosition> position,
            ReceiverState receiver,
            Epoch epoch,
            boolean admitsClients,
            boolean writesHang) {
        return new ServerObservation(
                dataDirectory,
                process,
                postmaster,
                systemIdentifier,
                incarnation,
                position,
                Optional.empty(),
                receiver,
                false,
                epoch,
                Replication.NONE,
                fenceStands,
                false,
                Optional.empty(),
                admitsClients,
                writesHang,
                version);
    }
}
