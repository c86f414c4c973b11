package io.quorate.client.check;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** The available checks with their default thresholds, in the order in which they are reported. */
public enum Check {
    /** Checks that a majority of the voters responds. */
    QUORUM(Source.CLUSTER),
    /** Checks that a primary accepts writes. */
    PRIMARY(Source.CLUSTER),
    /** Checks that acknowledged writes are also on a standby. */
    SYNC(Source.CLUSTER),
    /** Checks that the cluster is not paused, so that automatic failover is enabled. */
    PAUSE(Source.CLUSTER),
    /** Checks that lease renewals do not come close to the end of the lease. */
    LEASE(Source.CLUSTER),
    /** Checks that backups and dumps are made on schedule, and that the last verification succeeded. */
    BACKUP(Source.CLUSTER),
    /** Checks that no client certificate expires within 30 days, and that no rotation of the CA is unfinished. */
    ACCESS(Source.CLUSTER),
    /** Checks that no connection pool reports that it cannot reach the primary, or has an operator certificate. */
    POOLS(Source.CLUSTER),
    /** Checks that the node is in the state that its role has in a healthy cluster. */
    ROLE(Source.STATUS),
    /** Checks how much of the primary's WAL the standby has not received. */
    LAG(Source.STATUS, Unit.BYTES, 16L << 20, 1L << 30),
    /** Checks that both guards are working. */
    GUARD(Source.AGENT),
    /** Checks that the node knows a Raft leader, and how many Raft log entries it lags behind the other nodes. */
    RAFT(Source.AGENT, Unit.COUNT, 10, 100),
    /** Checks the largest amount of WAL that is retained for a replication slot; see {@link Limits#ofSlots}. */
    SLOTS(Source.AGENT, Unit.BYTES, 1L << 30, 10L << 30),
    /** Checks the number of WAL segments that are waiting to be archived. */
    ARCHIVE(Source.AGENT, Unit.COUNT, 16, 128),
    /** Checks the free space on the volumes that the node writes to. */
    DISK(Source.AGENT, Unit.PERCENT_FREE, 20, 10),
    /** Checks the offset of the node's wall clock from those of the other nodes. */
    CLOCK(Source.AGENT, Unit.MILLISECONDS, 1_000, 60_000),
    /** Checks that the agent and its guards get CPU time when PostgreSQL is overloaded. */
    LOAD(Source.AGENT),
    /** Checks that a clone would fit next to the node's current data. */
    CLONE(Source.AGENT);

    /** The source of the data that a check evaluates. */
    private enum Source {
        /** The cluster status, with one result for the whole cluster. */
        CLUSTER,
        /** The cluster status, with one result for each node. */
        STATUS,
        /** A report from the node's agent. */
        AGENT
    }

    private final Source source;
    private final Optional<Unit> unit;
    private final long warning;
    private final long critical;

    Check(Source source) {
        this.source = source;
        this.unit = Optional.empty();
        this.warning = 0;
        this.critical = 0;
    }

    Check(Source source, Unit unit, long warning, long critical) {
        this.source = source;
        this.unit = Optional.of(unit);
        this.warning = warning;
        this.critical = critical;
    }

    /** Returns the name of the check as it is used on the command line and in output. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns true if the check has one result for the whole cluster. */
    public boolean isClusterWide() {
        return source == Source.CLUSTER;
    }

    /** Returns true if the cluster status is not sufficient, and every agent must be queried. */
    public boolean needsAgents() {
        return source == Source.AGENT;
    }

    /** Returns the default thresholds, or empty if the check has no numeric value. */
    Optional<Thresholds> defaultThresholds() {
        return unit.map(counted -> new Thresholds(counted, warning, critical));
    }

    /**
     * Returns the check with the given name.
     *
     * @throws IllegalArgumentException if there is no such check; the message lists the valid names
     */
    public static Check parse(String word) {
        return Arrays.stream(values())
                .filter(check -> check.word().equals(word))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("invalid value \"" + word + "\": expected one of "
                        + Arrays.stream(values()).map(Check::word).collect(Collectors.joining(", "))));
    }
}
