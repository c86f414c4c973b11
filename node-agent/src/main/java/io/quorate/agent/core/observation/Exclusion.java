package io.quorate.agent.core.observation;

import java.util.Optional;

/**
 * What this node must not do, because it would give wrong data.
 *
 * @param fromElection the defect for which only an operator may make this node the primary
 * @param fromReads whether its server must stay closed to clients while it is a standby
 * @param isFollowing whether the running server has been pointed at a primary without being opened to clients
 */
public record Exclusion(Optional<Defect> fromElection, boolean fromReads, boolean isFollowing) {
    public static final Exclusion NONE = new Exclusion(Optional.empty(), false, false);

    /** Returns true if the server accepts clients or, if it must not, has completed all other steps of following a primary. */
    public boolean isAdmissionDone(ServerObservation server) {
        return fromReads ? isFollowing && !server.admitsClients() : server.admitsClients();
    }
}
