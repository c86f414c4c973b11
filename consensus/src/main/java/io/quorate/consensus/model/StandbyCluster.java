package io.quorate.consensus.model;

import java.util.Optional;

/**
 * The relation of a cluster to its present or former source.
 *
 * @param since the promotions up to this epoch say nothing about the current WAL, because the source has chosen timelines
 *     after them
 * @param upstream the host from which the nodes stream. Each new host or timeline begins an epoch without a lease holder.
 *     During a demotion, the host that can take over
 * @param demotedAt the start of the shutdown checkpoint with which the cluster was demoted to follow these hosts, until one of
 *     them has responded as a primary
 */
public record StandbyCluster(
        Phase phase, Source source, Epoch since, Optional<SourceServer> upstream, Optional<WalPosition> demotedAt) {
    /** Creates a relation without a known upstream or a recorded demotion. */
    public StandbyCluster(Phase phase, Source source, Epoch since) {
        this(phase, source, since, Optional.empty(), Optional.empty());
    }

    /** Describes whether the cluster may have a primary. */
    public enum Phase {
        /** The primary is to shut down. Failovers continue until one has done so cleanly. */
        DEMOTING,
        /** No lease is granted. */
        FOLLOWING,
        /** The cluster has a primary of its own, and watches the former source for a second one. */
        PROMOTED
    }
}
