package io.quorate.client.check;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** Everything that can be checked, with its standard thresholds, in the order in which it is told. */
public enum Check {
    /** A majority of the voters answers. */
    QUORUM(Source.CLUSTER),
    /** Clients can write. */
    PRIMARY(Source.CLUSTER),
    /** Acknowledged writes are on a standby as well. */
    SYNC(Source.CLUSTER),
    /** Automatic actions are on. */
    PAUSE(Source.CLUSTER),
    /** Backups and dumps are made as their schedule says, and the last proof was passed. */
    BACKUP(Source.CLUSTER),
    /** The node does what it does in a healthy cluster. */
    ROLE(Source.STATUS),
    /** WAL of the primary's that the standby has not received. */
    LAG(Source.STATUS, Unit.BYTES, 16L << 20, 1L << 30),
    /** Both guards work. */
    GUARD(Source.AGENT),
    /** The node follows a leader; entries of the log that it has not applied, and another node has. */
    RAFT(Source.AGENT, Unit.COUNT, 10, 100),
    /** WAL that is kept for one slot. */
    SLOTS(Source.AGENT, Unit.BYTES, 1L << 30, 10L << 30),
    /** Segments that wait for the archiver. */
    ARCHIVE(Source.AGENT, Unit.COUNT, 16, 128),
    /** Free space where the node writes. */
    DISK(Source.AGENT, Unit.PERCENT_FREE, 20, 10),
    /** Distance of the wall clock to those of the other nodes. */
    CLOCK(Source.AGENT, Unit.MILLISECONDS, 1_000, 60_000),
    /** The agent and its guards get CPU time when PostgreSQL is overloaded. */
    LOAD(Source.AGENT);

    /** Where the answer comes from. */
    private enum Source {
        /** The status; there is one answer for all nodes. */
        CLUSTER,
        /** What the status says of a node. */
        STATUS,
        /** The node's agent. */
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

    /** As it is typed and shown. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** There is one answer for all nodes. */
    public boolean isOfCluster() {
        return source == Source.CLUSTER;
    }

    /** The status is not enough: every agent has to be asked. */
    public boolean needsAgents() {
        return source == Source.AGENT;
    }

    /** Empty where there is nothing to count. */
    Optional<Thresholds> standard() {
        return unit.map(counted -> new Thresholds(counted, warning, critical));
    }

    /** @throws IllegalArgumentException if there is no such check; the message names those that there are */
    public static Check parse(String word) {
        return Arrays.stream(values())
                .filter(check -> check.word().equals(word))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("'" + word + "', expected one of "
                        + Arrays.stream(values()).map(Check::word).collect(Collectors.joining(", "))));
    }
}
