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
 * @param provenDemotion the timeline at whose end the source was demoted, if this cluster's promotion has verified that. It is
 *     kept until this cluster follows again, for the connection pools that have missed the promotion
 */
public record StandbyCluster(
        Phase phase,
        Source source,
        Epoch since,
        Optional<SourceServer> upstream,
        Optional<WalPosition> demotedAt,
        Optional<Timeline> provenDemotion) {
    /** The first format version that records {@link #provenDemotion}. */
    public static final int PROOF_FORMAT = 13;

    /** Creates a relation without a proof of the source's demotion. */
    public StandbyCluster(
            Phase phase, Source source, Epoch since, Optional<SourceServer> upstream, Optional<WalPosition> demotedAt) {
        this(phase, source, since, upstream, demotedAt, Optional.empty());
    }

    /** Creates a relation without a known upstream or a recorded demotion. */
    public StandbyCluster(Phase phase, Source source, Epoch since) {
        this(phase, source, since, Optional.empty(), Optional.empty());
    }

    public StandbyCluster withProof(Optional<Timeline> timeline) {
        return new StandbyCluster(phase, source, since, upstream, demotedAt, timeline);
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
